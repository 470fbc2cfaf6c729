export const sum = (values: readonly number[]): number => values.reduce((total, each) => total + each, 0);

/**
 * Returns the slope of the least-squares line through the points; 0 if there are fewer than two different values of x.
 */
export function slope(points: readonly (readonly [x: number, y: number])[]): number {
  const mean = (coordinate: (point: readonly [number, number]) => number) =>
    sum(points.map(coordinate)) / points.length;
  const x = mean(point => point[0]);
  const y = mean(point => point[1]);
  const spread = sum(points.map(point => (point[0] - x) ** 2));
  if (points.length < 2 || spread === 0) return 0;
  return sum(points.map(point => (point[0] - x) * (point[1] - y))) / spread;
}
