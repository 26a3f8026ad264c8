/** Discovery gives each cluster that it bootstraps a new id: the name and a random suffix. */
export const isGeneratedId = (clusterId: string): boolean => /\.[\da-f]{16}$/.test(clusterId);
