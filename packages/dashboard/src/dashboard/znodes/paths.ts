export const parentOf = (path: string): string => path.slice(0, path.lastIndexOf('/')) || '/';

export const childOf = (parent: string, name: string): string =>
  parent === '/' ? `/${name}` : `${parent}/${name}`;

/** Returns a path's ancestors, starting with the root. */
export function ancestorsOf(path: string): readonly string[] {
  if (path === '/') return [];
  const parent = parentOf(path);
  return [...ancestorsOf(parent), parent];
}
