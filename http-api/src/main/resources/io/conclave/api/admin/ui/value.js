// Shows the value of a key as the member renders it, and saves it as a file.

import {read} from './api.js';
import {directoryOf, fromBase64, toArray, visible} from './bytes.js';
import {button, card, facts, h, keyText, note} from './dom.js';
import {changeButton, deleteButton} from './editor.js';
import {duration, size} from './format.js';
import {leaseLink} from './leases.js';
import {showNotice} from './notice.js';
import {isHidden, revealButton} from './secrets.js';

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
  if (isHidden(key)) return card('value-card', title, [revealButton(key), deleteButton(key)], note('The value of this Secret is hidden.'));
  const wantsHex = place.as === 'hex';
  // A value that the member cannot render can still be downloaded.
  const {format, text, hex = false, incomplete, problem} = await read('browse/value', {key: btoa(key), hex: wantsHex})
    .catch(failure => ({problem: failure.message}));
  const tools = [
    revealButton(key),
    hex === wantsHex && [button('Text', {...place, as: ''}, !hex), button('Hex', {...place, as: 'hex'}, hex)],
    h('button', {id: 'download', onclick: () => download(key).catch(showNotice)}, 'Download'),
    /^(text|JSON)$/.test(format) && changeButton(key),
    deleteButton(key)];
  return card('value-card', title, tools,
    facts([
      format && ['Format', visible(format)],
      ['Size', size(entry.value_size)],
      ['Version', entry.version],
      ['Created', `revision ${entry.create_revision}`],
      ['Modified', `revision ${entry.mod_revision}`],
      entry.lease && ['Lease', leaseLink(entry.lease)],
      entry.expires && ['Expires in', duration(entry.TTL)]]),
    text && h('pre', {id: 'value', class: hex ? 'hex' : '', tabindex: 0}, text),
    problem && note(problem),
    incomplete && note('This is only the beginning. The download has the whole value.'));
}

async function download(key) {
  const {kvs} = await read('kv/range', {key: btoa(key), serializable: true});
  if (!kvs) throw new Error('This key no longer exists.');
  const bytes = fromBase64(kvs[0].value);
  const href = URL.createObjectURL(new Blob([toArray(bytes)], {type: 'application/octet-stream'}));
  const name = key.slice(directoryOf(key).length).replace(/[^\w.-]/g, '_').slice(0, 100);
  h('a', {href, download: name || 'value'}).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}
