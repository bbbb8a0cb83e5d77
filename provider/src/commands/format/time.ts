/**
 * Times as somebody on call reads them: of the last day by the clock, older ones with their date.
 *
 * @param now when the cluster was looked at
 */
export function atTime(at: number, now: number): string {
  const date = new Date(at);
  const two = (value: number): string => String(value).padStart(2, "0");
  const clock = [date.getHours(), date.getMinutes(), date.getSeconds()]
    .map(two)
    .join(":");
  const isRecent = Math.abs(now - at) < 24 * 3600 * 1000;
  return isRecent
    ? clock
    : `${date.getFullYear()}-${two(date.getMonth() + 1)}-${two(date.getDate())} ${clock}`;
}
