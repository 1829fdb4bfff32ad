// The view "Locks": locks and elections of v2 and v3, with their holders and waiters.

import {address, keyAddress} from './address.js';
import {read} from './api.js';
import {directoryOf, fromBase64} from './bytes.js';
import {card, dim, h, keyLink, keyText, note, pager, table, tag} from './dom.js';
import {count, duration, preview} from './format.js';
import {leaseLink} from './leases.js';

export async function locksView(place) {
  const page = await read('browse/locks', {from: btoa(place.from ?? '')});
  const columns = [['Name'], ['Kind'], ['Holder'], ['Lease'], ['Expires in', 'short'], ['Waiters, in order']];
  return card('locks', 'Locks and elections', null,
    page.incomplete && note('The store has too many keys with a lease or TTL to examine all. Locks and holders may be missing.'),
    page.locks ? table(columns, page.locks.map(row)) : note('No lock is held.'),
    pager(place, 'from', fromBase64(page.next), page.count && `${count(page.count)} held`));
}

function row(lock) {
  const name = fromBase64(lock.name);
  const [holder, ...waiters] = lock.queue;
  const isQueue = holder.key !== lock.name;
  // Only the candidates of an election have a value in their v3 queue.
  const kind = !isQueue ? 'key' : holder.lease && holder.value_size ? 'election' : 'lock';
  const others = Number(lock.waiters ?? 0) - waiters.length;
  return [
    isQueue ? h('a', {class: 'mono', href: address({view: 'keys', prefix: name})}, keyText(name.slice(0, -1) || name)) : keyLink(name),
    tag(`${holder.lease ? 'v3' : 'v2'} ${kind}`), h('b', {class: 'holder'}, client(holder)), holder.lease && leaseLink(holder.lease), duration(holder.TTL),
    [waiters.map(waiter => h('div', {class: 'waiter'}, client(waiter))), others > 0 && dim(`and ${count(others)} more`), isQueue && !lock.waiters && dim('none')]];
}

/** A client is named by the value of its key, or else by the last part of the key. */
function client(entry) {
  const key = fromBase64(entry.key);
  return h('a', {class: 'mono', href: keyAddress(key)}, entry.preview ? preview(entry) : keyText(key.slice(directoryOf(key).length)));
}
