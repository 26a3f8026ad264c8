/** A point on the stage, in px. */
export interface Point {
  readonly x: number;
  readonly y: number;
}

export interface Size {
  readonly width: number;
  readonly height: number;
}

/** Gap between a node and the end of a link. */
const GAP = 4;
/** Distance between the two directions of a link. */
const LANE = 7;

/** Returns the card and stage sizes for the available width. */
export function sizesFor(
  width: number,
  nodes: number,
): { readonly card: Size; readonly stage: Size } {
  const isNarrow = width < 560;
  const card = { width: isNarrow ? 104 : 148, height: 84 };
  const height = isNarrow ? 300 + 30 * (nodes - 3) : 340 + 30 * (nodes - 3);
  return { card, stage: { width, height } };
}

/** Returns the centres of the nodes, on a ring that starts at the top. */
export function placesFor(stage: Size, card: Size, nodes: number): readonly Point[] {
  const radiusX = Math.min(stage.width - card.width - 8, 640) / 2;
  const radiusY = (stage.height - card.height - 44) / 2;
  return Array.from({ length: nodes }, (_, at) => {
    const angle = (2 * Math.PI * at) / nodes - Math.PI / 2;
    const x = stage.width / 2 + radiusX * Math.cos(angle);
    return { x, y: stage.height / 2 + radiusY * Math.sin(angle) };
  });
}

/** Returns the line from one card's edge to another's, offset from the opposite direction. */
export function laneBetween(from: Point, to: Point, card: Size): readonly [Point, Point] {
  const [x, y] = [to.x - from.x, to.y - from.y];
  const length = Math.hypot(x, y) || 1;
  const aside = { x: (-y / length) * (LANE / 2), y: (x / length) * (LANE / 2) };
  const reach = Math.min(
    (card.width / 2 + GAP) / Math.max(Math.abs(x), 0.01),
    (card.height / 2 + GAP) / Math.max(Math.abs(y), 0.01),
  );
  const at = (share: number): Point => ({
    x: from.x + x * share + aside.x,
    y: from.y + y * share + aside.y,
  });
  return [at(reach), at(1 - reach)];
}

export const between = ([from, to]: readonly [Point, Point], share: number): Point => ({
  x: from.x + (to.x - from.x) * share,
  y: from.y + (to.y - from.y) * share,
});
