// The view "Leases": all leases in pages, or one lease with its keys.

import {address} from './address.js';
import {read} from './api.js';
import {fromBase64} from './bytes.js';
import {card, dim, facts, h, keyLink, note, pager, table} from './dom.js';
import {Failure} from './failure.js';
import {count, counted, duration, leaseId} from './format.js';

export const leaseLink = id => h('a', {class: 'mono short', href: address({view: 'leases', id: leaseId(id)})}, leaseId(id));

export const leasesView = place => place.id ? oneLease(place) : allLeases(place);

async function allLeases(place) {
  const page = await read('browse/leases', {from: place.from});
  const rows = (page.leases ?? []).map(lease => {
    const keys = lease.keys ?? [];
    const others = Number(lease.key_count ?? 0) - keys.length;
    return [leaseLink(lease.ID), duration(lease.TTL), h('meter', {value: lease.TTL ?? 0, max: lease.grantedTTL}), duration(lease.grantedTTL),
      [keys.map(key => h('div', {'data-key': key}, keyLink(fromBase64(key)))), others > 0 && dim(`and ${count(others)} more`), !keys.length && dim('none')]];
  });
  return card('leases', 'Leases', null,
    rows.length ? table([['Lease'], ['Remaining', 'number'], [''], ['Granted', 'short'], ['Keys']], rows) : note('No leases.'),
    pager(place, 'from', page.next, counted(page.count, 'lease')));
}

async function oneLease(place) {
  const [, sign, hex] = place.id.match(/^(-?)([0-9a-f]{1,16})$/i) ?? [];
  if (!hex || !BigInt('0x' + hex)) throw new Failure('a lease id has up to 16 hexadecimal digits, and is not 0');
  const id = BigInt.asIntN(64, BigInt('0x' + hex) * (sign ? -1n : 1n)).toString();
  const {leases: [lease] = []} = await read('browse/leases', {ID: id, from_key: btoa(place.from ?? '')});
  const title = [h('a', {href: address({view: 'leases'})}, 'Leases'), dim(' › '), h('span', {class: 'mono'}, leaseId(id))];
  if (!lease) return card('lease', title, null, note('This lease does not exist. It may have expired or been revoked.'));
  return card('lease', title, null,
    facts([['Remaining', duration(lease.TTL)], ['Granted', duration(lease.grantedTTL)], ['Decimal id', id]]),
    lease.keys && table([['Key']], lease.keys.map(key => [keyLink(fromBase64(key))])),
    pager(place, 'from', fromBase64(lease.next_key), counted(lease.key_count, 'key')));
}
