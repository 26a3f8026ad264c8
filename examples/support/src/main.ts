import { launch, type Launched, type NodePlace } from './launch.ts';

interface Example {
  /** `import.meta.url` of the example's main module. */
  readonly program: string;
  /** Starts one node. Resolves when it serves. */
  readonly startNode: (place: NodePlace) => Promise<unknown>;
  /** Creates further settings for the nodes. Called once. */
  readonly prepare?: () => Promise<Readonly<Record<string, string>>>;
  /** The URL scheme of the nodes' client addresses. */
  readonly scheme?: string;
  /** Returns instructions for the user. */
  readonly introduce: (launched: Launched) => string;
}

/**
 * An example's entry point. Without an argument, it starts three copies of itself and prints
 * instructions. With one, it runs as one of the nodes.
 */
export async function main({
  program,
  startNode,
  prepare,
  scheme,
  introduce,
}: Example): Promise<void> {
  const [, , place] = process.argv;
  if (place !== undefined) {
    await startNode(JSON.parse(place) as NodePlace);
    process.on('disconnect', () => process.exit());
    process.send?.('serving');
    return;
  }
  const more = await prepare?.();
  const launched = await launch(program, { ...(scheme && { scheme }), ...(more && { more }) });
  console.log(introduce(launched));
  process.once('SIGINT', () => void launched.stop().then(() => process.exit()));
}
