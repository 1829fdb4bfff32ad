// Words the editor's warnings and conflicts. Each function takes the state of the dialog, which editor.js describes.

import {visible} from './bytes.js';
import {keepsIndentation, textOf, withoutMark} from './draft.js';
import {hasFields, jsonOf} from './json.js';

export const NOT_EDITABLE = 'The stored value is not text, or is an object of Kubernetes, so it cannot be edited here.';

/** The beginning of a JSON object or array, also without its first brace. A section of an INI file does not match. */
const LIKE_JSON = /^\s*(\{|\[\s*([[{"\d-]|(true|false|null)\b|$)|"[^"\n]*"\s*:[^]*\}\s*$)/;

/** Returns the reason why nothing can be saved, if there is one. */
export function obstacleOf({key, prefix, refusal, stored, bytes}, name) {
  if (refusal) return refusal;
  if (!key && name === prefix && name.endsWith('/')) return 'Add a name for the new key after the slash.';
  return bytes === undefined && textOf(stored.bytes) === undefined && NOT_EDITABLE;
}

/** Returns the reasons to think again before the key `name` gets the bytes `wanted`. */
export function warningsOf({key, stored, bytes, wasExpiring}, name, wanted) {
  const [old, now] = [stored.bytes, wanted].map(textOf).map(text => text && withoutMark(text));
  const wasJson = hasFields(old ?? '');
  const becomesJson = bytes === undefined && LIKE_JSON.test(now) && !(key && LIKE_JSON.test(old));
  const problem = typeof now === 'string' && (wasJson || becomesJson) && jsonOf(now).problem;
  return [
    problem && `${wasJson ? 'The value was JSON, and no longer is' : 'The value looks like JSON, but is not valid'}: ${problem}`,
    keepsIndentation() && 'The text will be saved as you see it, and not on one line.',
    !key && /^[\t-\r ]|[\t-\r ]$/.test(name) && 'The name begins or ends with a space.',
    !key && name.endsWith('/') && 'The name ends with a slash, but this creates a key and not a directory.',
    wanted !== null && wasExpiring && !stored.isExpiring && 'The key had a lease or a TTL, but will now be permanent.'].filter(Boolean);
}

/** Says why a save has found the key in another state. */
export function conflictOf({key, stored, removal}) {
  if (!key && stored.bytes !== null) return `This key already exists, at revision ${stored.revision}. Choose another name, or overwrite its value.`;
  const cause = stored.bytes === null ? causeOfRemoval(removal) : `another client has written this key at revision ${stored.revision}`;
  return `Nothing was saved, because ${cause}.`;
}

function causeOfRemoval(change) {
  switch (change?.action) {
    case 'expire': return change.prev_kv?.lease ? 'the lease of this key has expired' : 'the TTL of this key has expired';
    case 'revoke': return 'the lease of this key has ended';
    case 'delete': return `another client has deleted this key${change.user ? `, as the user ${visible(change.user)}` : ''}`;
    default: return 'this key no longer exists';
  }
}
