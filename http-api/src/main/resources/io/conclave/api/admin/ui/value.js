// Shows the value of a key as text or hex, and saves it as a file.

import {read, remembering} from './api.js';
import {directoryOf, fromBase64, hexLines, toArray, toText} from './bytes.js';
import {button, card, facts, h, keyText, note} from './dom.js';
import {duration, indented, size} from './format.js';
import {leaseLink} from './leases.js';

const TEXT_BYTES_SHOWN = 128 << 10;
const HEX_BYTES_SHOWN = 16 << 10;

/** A large value is loaded once for each revision, not with each refresh of the page. */
const valueOf = remembering(async key => {
  const {kvs} = await read('kv/range', {key: btoa(key), serializable: true});
  return fromBase64(kvs?.[0].value);
}, 1);

export async function valueCard(place) {
  const {key} = place;
  const title = h('span', {id: 'key', class: 'mono'}, keyText(key));
  const {entries = []} = await read('browse/keys', {prefix: btoa(key), limit: 1});
  const [entry, directory] = [false, true].map(dir => entries.find(one => Boolean(one.dir) === dir && fromBase64(one.key) === key + (dir ? '/' : '')));
  if (!entry) {
    // A listing omits a key that the user may not read. This request fails for such a key.
    if (!directory) await read('kv/range', {key: btoa(key), count_only: true, serializable: true});
    return card('value-card', title, directory && button('Open', {view: 'keys', prefix: key + '/'}),
      note(directory ? 'This is a directory.' : 'This key does not exist.'));
  }
  const bytes = await valueOf(`${entry.mod_revision} ${key}`, key);
  const text = toText(bytes.slice(0, TEXT_BYTES_SHOWN), bytes.length > TEXT_BYTES_SHOWN);
  const isHex = text === null || place.as === 'hex';
  const bytesShown = isHex ? HEX_BYTES_SHOWN : TEXT_BYTES_SHOWN;
  const tools = [
    text !== null && [button('Text', {...place, as: ''}, !isHex), button('Hex', {...place, as: 'hex'}, isHex)],
    h('button', {id: 'download', onclick: () => download(key, bytes)}, 'Download')];
  return card('value-card', title, tools,
    facts([
      ['Size', size(bytes.length) + (text === null ? ', binary' : '')],
      ['Version', entry.version],
      ['Created', `revision ${entry.create_revision}`],
      ['Modified', `revision ${entry.mod_revision}`],
      entry.lease && ['Lease', leaseLink(entry.lease)],
      entry.expires && ['Expires in', duration(entry.TTL)]]),
    bytes && h('pre', {id: 'value', class: isHex ? 'hex' : '', tabindex: 0}, isHex ? hexLines(bytes.slice(0, bytesShown)).join('\n') : indented(text)),
    bytes.length > bytesShown && note(`These are the first ${size(bytesShown)}. The download has the whole value.`));
}

function download(key, bytes) {
  const href = URL.createObjectURL(new Blob([toArray(bytes)], {type: 'application/octet-stream'}));
  const name = key.slice(directoryOf(key).length).replace(/[^\w.-]/g, '_').slice(0, 100);
  h('a', {href, download: name || 'value'}).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}
