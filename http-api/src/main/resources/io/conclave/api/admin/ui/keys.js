// The view "Keys": one page of a directory, beside the selected key or the latest changes.

import {address} from './address.js';
import {read, session} from './api.js';
import {directoryOf, fromBase64} from './bytes.js';
import {latestChanges} from './changes.js';
import {card, crumbs, h, isPointedAt, keyLink, keyText, note, pager, table, tag} from './dom.js';
import {createButton} from './editor.js';
import {counted, duration, preview, size} from './format.js';
import {keyHistory} from './history.js';
import {valueCard} from './value.js';

const PAGE_ENTRIES = 100;

let shown = {id: '', entries: []};

export async function keysView(place) {
  const orNote = (id, title, pending) => pending.catch(failure => card(id, title, null, note(failure.message)));
  const [{page, from}, ...side] = await Promise.all([
    directoryPage(place),
    ...place.key
      ? [orNote('value-card', 'Value', valueCard(place)), orNote('history', 'History', keyHistory(place))]
      : [orNote('changes', 'Latest changes', latestChanges(place))]]);
  // Only a link to a directory is no search.
  const isSought = place.prefix && (place.search || !place.prefix.endsWith('/') || !page.entries && !place.key && !from);
  const matches = isSought && await orNote('matches', 'Keys that contain this', matchesCard(place));
  const entries = steady(address({view: 'keys', prefix: place.prefix, from, user: session.user}), page.entries ?? []);
  const total = Number(page.keys ?? 0) < 0 ? 'Only the keys that this user may read' : counted(page.keys, 'key') + (place.prefix && ' with this prefix');
  // Tab stops at one entry only, so that it soon reaches the value's buttons. The arrow keys reach the other entries.
  const tabStop = entries.find(entry => isSelected(place, entry)) ?? entries[0];
  const create = createButton(place.prefix);
  const directory = card('directory', crumbs('keys', place.prefix), create,
    h('div', {id: 'keys'}, entries.length ? entries.map(entry => row({...place, from}, entry, entry === tabStop)) : note(isSought ? 'No key begins with exactly this.' : 'No keys.')),
    pager({...place, from, paged: place.key && 1}, 'from', fromBase64(page.next), total));
  return h('div', {class: 'split'},
    h('div', {class: 'stack'}, matches, directory),
    h('div', {class: place.key ? 'stack selected' : 'stack'}, side));
}

/** The page of a link to a key begins at that key if the first page lacks it, until the user chooses a page. */
async function directoryPage({prefix, from = '', key = '', paged}) {
  const page = await read('browse/keys', {prefix: btoa(prefix), from: btoa(from), limit: PAGE_ENTRIES, formats: true});
  const name = key.slice(directoryOf(prefix).length);
  const isLater = !paged && !from && page.next && key.startsWith(prefix) && !name.includes('/') && name >= fromBase64(page.next);
  return isLater ? directoryPage({prefix, from: name}) : {page, from};
}

/** Lists the keys that have the typed text anywhere in their names. */
async function matchesCard(place) {
  const {entries = [], next} = await read('browse/keys', {prefix: btoa(place.prefix), anywhere: true, from: btoa(place.after ?? ''), limit: PAGE_ENTRIES});
  return card('matches', 'Keys that contain this', null,
    entries.length
      ? h('div', {class: 'hits', 'data-key': address({view: 'keys', prefix: place.prefix, after: place.after})},
        table([['Key'], ['Size', 'number']], entries.map(entry => [keyLink(fromBase64(entry.key)), size(entry.value_size)])))
      : note(next ? 'No key of this part of the store.' : 'No keys.'),
    pager(place, 'after', fromBase64(next), next && 'The search continues on the next page.'));
}

/** While the mouse is on the list, no row is added or removed, so that a click hits the row it aims at. */
function steady(id, fresh) {
  const name = entry => entry.key + Boolean(entry.dir);
  const byName = new Map(fresh.map(entry => [name(entry), entry]));
  const isHeld = isPointedAt('keys') && shown.id === id && shown.entries.length > 0;
  shown = {id, entries: isHeld ? shown.entries.map(old => byName.get(name(old)) ?? {...old, isGone: true}) : fresh};
  return shown.entries;
}

const isSelected = (place, entry) => !entry.dir && fromBase64(entry.key) === place.key;

function row(place, entry, isTabStop) {
  const key = fromBase64(entry.key);
  const name = keyText(key.slice(directoryOf(place.prefix).length)) || '(empty name)';
  const target = entry.dir ? {view: 'keys', prefix: key} : {view: 'keys', prefix: place.prefix, search: place.search, after: place.after, from: place.from, key};
  const amount = !entry.dir ? size(entry.value_size) : Number(entry.keys ?? 0) < 0 ? '' : entry.keys ? counted(entry.keys, 'key') : 'empty';
  const classes = ['entry', entry.dir && 'dir', entry.isGone && 'gone'].filter(Boolean).join(' ');
  return h('a', {class: classes, href: address(target), 'data-key': `${Boolean(entry.dir)} ${entry.key}`,
    'aria-current': isSelected(place, entry), tabindex: isTabStop ? 0 : -1},
    h('span', {class: 'mono', title: name}, name),
    h('span', {class: 'dim'}, entry.expires && [tag(`${entry.lease ? 'lease' : 'TTL'} ${duration(entry.TTL)}`, 'risk'), ' '],
      !entry.dir && h('code', {}, preview(entry))),
    h('span', {class: 'dim number'}, amount));
}

addEventListener('keydown', event => {
  const entry = event.target.closest('.entry');
  // The card has the focus after the user has opened a directory, or when the focused key was deleted.
  const target = event.target.id === 'directory' ? event.key === 'ArrowDown' && event.target.querySelector('.entry[tabindex="0"]')
    : entry && {ArrowDown: entry.nextElementSibling, ArrowUp: entry.previousElementSibling,
      Home: entry.parentNode.firstElementChild, End: entry.parentNode.lastElementChild}[event.key];
  if (!target) return;
  target.focus();
  event.preventDefault();
});
