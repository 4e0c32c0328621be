// Formats numbers, times and sizes for display. The API reports an unknown quantity as null or as
// a negative number. Either is shown as a word, so that it can never be taken for 0.

export const UNKNOWN = 'unknown';

const NUMBER_FORMAT = new Intl.NumberFormat('en');
// The Swedish locale writes dates in the order of ISO 8601, such as "2030-01-31 12:00:00".
const DATE_TIME_FORMAT = new Intl.DateTimeFormat('sv', {dateStyle: 'short', timeStyle: 'medium'});
const TIME_UNITS = {s: 1e3, min: 60e3, h: 3600e3, days: 86400e3};
const SIZE_UNITS = {B: 1, KiB: 2 ** 10, MiB: 2 ** 20, GiB: 2 ** 30, TiB: 2 ** 40};

export const isKnown = value => typeof value === 'number' && value >= 0;
export const formatNumber = value => (isKnown(value) ? NUMBER_FORMAT.format(value) : UNKNOWN);
export const formatDuration = ms => formatWithUnit(ms, TIME_UNITS);
export const formatSize = bytes => formatWithUnit(bytes, SIZE_UNITS);

/** Formats a sum, which is only a lower bound if some of its parts are missing. */
export function formatAtLeast(sum, isPartial) {
  if (!isPartial) return formatNumber(sum);
  return sum > 0 ? `at least ${formatNumber(sum)}` : UNKNOWN;
}

/** Formats a timestamp in local time, or as a number if it is outside the range of a Date. */
export function formatDateTime(ms) {
  return Number.isNaN(new Date(ms).getTime()) ? String(ms) : DATE_TIME_FORMAT.format(ms);
}

/** Formats a timestamp in local time, and omits the date if it is today's. */
export function formatTime(ms) {
  const today = formatDateTime(Date.now()).slice(0, 'YYYY-MM-DD '.length);
  return formatDateTime(ms).replace(today, '');
}

/** Formats a value in the largest unit that fits into it at least twice. */
function formatWithUnit(value, units) {
  if (!isKnown(value)) return UNKNOWN;
  const [unit, unitSize] = Object.entries(units).findLast(
    ([, size], index) => index === 0 || value >= 2 * size,
  );
  const decimals = value < 10 * unitSize ? 1 : 0;
  return `${formatNumber(Number((value / unitSize).toFixed(decimals)))} ${unit}`;
}
