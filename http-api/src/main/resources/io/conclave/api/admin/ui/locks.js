// The view "Locks": locks and elections of v2 and v3, with their holders and waiters.

import {address, keyAddress} from './address.js';
import {read, remembering} from './api.js';
import {directoryOf, fromBase64, rangeOf, visible} from './bytes.js';
import {card, dim, h, keyLink, keyText, note, pager, table, tag} from './dom.js';
import {OUT_OF_RANGE} from './failure.js';
import {count, duration, preview, time} from './format.js';
import {leaseLink} from './leases.js';

const CHANGES_MAX = 200;
/** The view appears after this time, even if the history of some locks is still being read. */
const HISTORY_WAIT_MS = 1000;

export async function locksView(place) {
  const page = await read('browse/locks', {from: btoa(place.from ?? '')});
  const late = new Promise(resolve => setTimeout(resolve, HISTORY_WAIT_MS, {since: '…'}));
  const rows = await Promise.all((page.locks ?? []).map(async lock => row(lock, await Promise.race([tenureOf(lock), late]))));
  const columns = [['Name'], ['Kind'], ['Holder'], ['Since'], ['Lease'], ['Expires in', 'short'], ['Waiters, in order']];
  return card('locks', 'Locks and elections', null,
    page.incomplete && note('The store has too many keys with a lease or TTL to examine all. Locks and holders may be missing.'),
    page.locks ? table(columns, rows, page.locks.map(lock => lock.name)) : note('No lock is held.'),
    pager(place, 'from', fromBase64(page.next), page.count && `${count(page.count)} held`));
}

function row(lock, {user, since}) {
  const name = fromBase64(lock.name);
  const [holder, ...waiters] = lock.queue;
  const isQueue = holder.key !== lock.name;
  // Only the candidates of an election have a value in their v3 queue.
  const kind = !isQueue ? 'key' : holder.lease && holder.value_size ? 'election' : 'lock';
  const others = Number(lock.waiters ?? 0) - waiters.length;
  return [
    isQueue ? h('a', {class: 'mono', href: address({view: 'keys', prefix: name})}, keyText(name.slice(0, -1) || name)) : keyLink(name),
    tag(`${holder.lease ? 'v3' : 'v2'} ${kind}`),
    [h('b', {class: 'holder'}, client(holder, user ? visible(user) : holder.lease && 'unnamed')), user && holder.preview && dim(` as ${visible(user)}`)],
    since, holder.lease && leaseLink(holder.lease), duration(holder.TTL),
    [waiters.map(waiter => h('div', {class: 'waiter', 'data-key': waiter.key}, client(waiter))), others > 0 && dim(`and ${count(others)} more`), isQueue && !lock.waiters && dim('none')]];
}

/** A client is named by the value of its key, or else by `name` or the last part of the key. */
function client(entry, name) {
  const key = fromBase64(entry.key);
  return h('a', {class: 'mono', href: keyAddress(key)}, entry.preview ? preview(entry) : name || keyText(key.slice(directoryOf(key).length)));
}

let lastSearch = Promise.resolve();

/** The searches run one after another, to spare the member. */
const rememberedTenure = remembering(lock => lastSearch = lastSearch.catch(() => {}).then(() => searchTenure(lock)), 200);

function tenureOf(lock) {
  const {key, lease, preview, create_revision} = lock.queue[0];
  return rememberedTenure([key, lease, preview, create_revision].join(' '), lock).catch(() => ({since: 'unknown'}));
}

/**
 * Finds the holder's user, and the time from which it has held the lock. In a queue, that is when the last earlier key was
 * removed. A single key passes to a new holder when its value or its lease changes.
 */
async function searchTenure({name, queue: [holder]}) {
  const list = request => read('history/changes', {...request, serializable: true});
  const first = holder.create_revision;
  const isQueue = holder.key !== name;
  const created = await list({key: holder.key, min_revision: first, max_revision: first})
    .then(({changes = []}) => changes.at(-1), failure => failure.code === OUT_OF_RANGE ? undefined : Promise.reject(failure));
  const {changes = [], more} = await list({...isQueue ? rangeOf(fromBase64(name)) : {key: name, values: true},
    min_revision: created && first, newest_first: true, limit: CHANGES_MAX});
  const passesOn = ({key, kv, prev_kv, prev_has_ttl}) => isQueue
    ? !kv && (prev_kv?.lease || prev_has_ttl) && Number(prev_kv?.create_revision) < Number(first) && btoa(directoryOf(fromBase64(key))) === name
    : kv && (!prev_kv || kv.value !== prev_kv.value || kv.lease !== prev_kv.lease);
  const start = changes.find(passesOn) ?? (more ? undefined : created);
  const since = start?.time ? time(start.time) : more && created?.time ? `${time(created.time)} or later` : more ? 'unknown' : 'before the history';
  return {user: (changes.find(change => change.key === holder.key) ?? created)?.user, since};
}
