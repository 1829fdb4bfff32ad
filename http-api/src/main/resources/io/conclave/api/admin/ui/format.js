// Formats numbers, sizes and times. The v3 API sends 64-bit numbers as strings, and omits zeros.

import {fromBase64, printable, visible} from './bytes.js';
import {isSecret} from './secrets.js';

export const count = number => Number(number ?? 0).toLocaleString('en');
export const counted = (number, noun) => `${count(number)} ${noun}${Number(number) === 1 ? '' : 's'}`;
export const rounded = number => number >= 100 ? count(Math.round(number)) : String(Number(number.toPrecision(2)));

export function size(bytes) {
  let number = Number(bytes ?? 0);
  let unit = 0;
  for (; number >= 1024 && unit < 4; unit++) number /= 1024;
  return `${unit && number < 99.95 ? number.toFixed(1) : Math.round(number)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB'][unit]}`;
}

export function duration(seconds) {
  const all = Number(seconds ?? 0);
  if (all < 120) return `${all} s`;
  if (all < 3600) return `${Math.floor(all / 60)} min` + (all % 60 ? ` ${all % 60} s` : '');
  if (all < 172_800) return `${Math.floor(all / 3600)} h ${Math.floor(all % 3600 / 60)} min`;
  return `${count(Math.floor(all / 86_400))} days`;
}

export function time(millis) {
  const date = new Date(Number(millis));
  const zone = {timeZoneName: 'shortOffset'};
  return date.toDateString() === new Date().toDateString() ? date.toLocaleTimeString([], zone) : date.toLocaleString([], zone);
}

/** Returns a lease id as etcdctl prints it. */
export function leaseId(decimal) {
  const id = BigInt(decimal);
  return id < 0 ? id.toString(16) : id.toString(16).padStart(16, '0');
}

/** Returns the beginning of a listed key's value, on one line. */
export function preview(entry) {
  if (entry.format) return `(${visible(entry.format)})`;
  if (isSecret(fromBase64(entry.key))) return '(hidden)';
  const bytes = fromBase64(entry.preview);
  const isCut = bytes.length < Number(entry.value_size ?? 0);
  const line = bytes.replace(/[\t-\r ]+/g, ' ');
  // A preview may end inside a character.
  return isCut ? printable(line.replace(/[\xc2-\xf4][\x80-\xbf]{0,2}$/, '')) + '…' : printable(line);
}
