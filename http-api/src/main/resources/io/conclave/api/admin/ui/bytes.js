// Keys and values are byte strings, as atob returns them: each character is one byte.

const UTF8 = new TextDecoder('utf-8', {fatal: true, ignoreBOM: true});
const SEQUENCE = /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|[^\x20-\x7e]/g;
// Control and formatting characters could hide text or reverse its direction.
const INVISIBLE = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/u;

export const fromBase64 = text => atob(text ?? '');
export const hexByte = byte => byte.charCodeAt(0).toString(16).padStart(2, '0');
export const fromText = text => Array.from(new TextEncoder().encode(text), byte => String.fromCharCode(byte)).join('');

export function toArray(bytes) {
  const array = new Uint8Array(bytes.length);
  for (let at = 0; at < bytes.length; at++) array[at] = bytes.charCodeAt(at);
  return array;
}

function decode(bytes) {
  try {
    return UTF8.decode(toArray(bytes));
  } catch {
    return null;
  }
}

/** Returns the text of a value, or null if it is binary. A value that was cut may end inside a character. */
export function toText(bytes, wasCut = false) {
  if (/[\x00-\x08\x0e-\x1a]/.test(bytes)) return null;
  return decode(wasCut ? bytes.replace(/[\xc2-\xf4][\x80-\xbf]{0,2}$/, '') : bytes);
}

/** Shows a key on one line. Bytes that are no visible text become \xNN, which fromTyped reads back. */
export const printable = bytes => bytes.replace(/\\(?=x[0-9a-f]{2})/gi, '\\x5c').replace(SEQUENCE, sequence => {
  const text = decode(sequence);
  return text === null || INVISIBLE.test(text) ? Array.from(sequence, byte => '\\x' + hexByte(byte)).join('') : text;
});

export const fromTyped = text => fromText(text).replace(/\\x([0-9a-f]{2})/gi, (_, hex) => String.fromCharCode(parseInt(hex, 16)));

/** Returns the prefix of the directory that holds a key, with its final slash. */
export const directoryOf = key => key.slice(0, key.lastIndexOf('/') + 1);

/** Returns the fields of a v3 request for all keys with a prefix. */
export function rangeOf(prefix) {
  let last = prefix.length - 1;
  while (prefix[last] === '\xff') last--;
  const end = last < 0 ? '\0' : prefix.slice(0, last) + String.fromCharCode(prefix.charCodeAt(last) + 1);
  return {key: btoa(prefix || '\0'), range_end: btoa(end)};
}

/** Returns lines of offset, 16 bytes in hex, and the same bytes as ASCII. */
export function hexLines(bytes, offset = 0) {
  const lines = [];
  for (let at = 0; at < bytes.length; at += 16) {
    const line = bytes.slice(at, at + 16);
    const hex = Array.from(line, hexByte).join(' ').padEnd(47);
    lines.push(`${(offset + at).toString(16).padStart(6, '0')}  ${hex}  ${line.replace(/[^\x20-\x7e]/g, '.')}`);
  }
  return lines;
}
