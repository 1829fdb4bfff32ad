// The view "Sizes": what the children of a prefix take up, largest first.

import {address} from './address.js';
import {read} from './api.js';
import {fromBase64} from './bytes.js';
import {button, card, crumbs, facts, h, keyLink, keyText, note, prefixNote, table} from './dom.js';
import {count, duration, size} from './format.js';

const CHILDREN_MAX = 100;

const bytesOf = usage => Number(usage.live_bytes ?? 0) + Number(usage.history_bytes ?? 0);

export async function sizesView({prefix}) {
  const {children = [], total = {}, more, recent_seconds, leases, lease_bytes, quotas = []} = await read('usage', {prefix: btoa(prefix), limit: CHILDREN_MAX, serializable: true});
  const rows = children.map(child => {
    const name = fromBase64(child.prefix);
    return [
      child.is_key ? keyLink(name) : h('a', {class: 'mono', href: address({view: 'sizes', prefix: name})}, h('b', {}, keyText(name))),
      h('meter', {value: bytesOf(child), max: bytesOf(total) + Number(lease_bytes ?? 0) || 1}),
      count(child.keys), size(child.live_bytes), size(child.history_bytes), count(child.recent_writes)];
  });
  const columns = [['Prefix'], [''], ['Keys', 'number'], ['Live', 'number'], ['History', 'number'], ['Recent writes', 'number']];
  return [card('sizes', crumbs('sizes', prefix), button('Show the keys', {view: 'keys', prefix}),
    prefixNote(prefix, !rows.length),
    facts([['Keys', count(total.keys)], ['Live', size(total.live_bytes)], ['History', size(total.history_bytes)],
      leases && ['Leases', h('a', {href: address({view: 'leases'})}, `${count(leases)}, which take ${size(lease_bytes)}`)],
      [`Writes in the last ${duration(recent_seconds)}`, count(total.recent_writes)]]),
    rows.length ? table(columns, rows) : note('No keys.'),
    more && note(`These are the ${CHILDREN_MAX} largest. Search for a longer prefix to see others.`)),
    quotas.length > 0 && quotasCard(quotas)];
}

function quotasCard(quotas) {
  const columns = [['Prefix'], [''], ['Used', 'number'], ['Quota', 'number'], ['Refused writes', 'number']];
  return card('quotas', 'Quotas', null, table(columns, quotas.map(quota => {
    const prefix = fromBase64(quota.prefix);
    return [
      h('a', {class: 'mono', href: address({view: 'sizes', prefix})}, keyText(prefix)),
      h('meter', {value: quota.used_bytes ?? 0, max: quota.limit_bytes}),
      size(quota.used_bytes), size(quota.limit_bytes), count(quota.refusals)];
  })));
}
