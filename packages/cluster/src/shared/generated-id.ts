/** Discovery gives each cluster that it bootstraps a new id: the name and a random suffix. */
export const isGeneratedId = (clusterId: string): boolean => /\.[\da-f]{16}$/.test(clusterId);

/** The part of an id that the program has chosen. A restore by hand uses the suffix `restored`. */
export const nameInClusterId = (clusterId: string): string =>
  clusterId.replace(/\.([\da-f]{16}|restored)$/, '');
