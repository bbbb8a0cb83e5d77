/**
 * Formats a timestamp in local time: "03:21:40" if it is within 24 hours of `now`, otherwise with the date.
 *
 * @param now When the cluster was read, in epoch milliseconds.
 */
export function formatTimestamp(timestamp: number, now: number): string {
  const date = new Date(timestamp);
  const twoDigits = (value: number): string => String(value).padStart(2, "0");
  const clock = [date.getHours(), date.getMinutes(), date.getSeconds()].map(twoDigits).join(":");
  const isRecent = Math.abs(now - timestamp) < 24 * 3600 * 1000;
  return isRecent
    ? clock
    : `${date.getFullYear()}-${twoDigits(date.getMonth() + 1)}-${twoDigits(date.getDate())} ${clock}`;
}
