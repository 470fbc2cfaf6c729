export const sum = (values: readonly number[]): number => values.reduce((total, each) => total + each, 0);

export const mean = (values: readonly number[]): number => sum(values) / values.length;

/**
 * Returns the slope of the least-squares line through the points; 0 if there are fewer than two different values of x.
 */
export function slope(points: readonly (readonly [x: number, y: number])[]): number {
  const x = mean(points.map(point => point[0]));
  const y = mean(points.map(point => point[1]));
  const spread = sum(points.map(point => (point[0] - x) ** 2));
  if (points.length < 2 || spread === 0) return 0;
  return sum(points.map(point => (point[0] - x) * (point[1] - y))) / spread;
}
