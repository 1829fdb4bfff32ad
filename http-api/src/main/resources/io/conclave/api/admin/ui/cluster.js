// The verdict above every view, and the view "Cluster": the members, and this member's charts.

import {address} from './address.js';
import {get, readAsRoot, session} from './api.js';
import {visible} from './bytes.js';
import {charts} from './charts.js';
import {$, card, dim, h, table, update} from './dom.js';
import {count, size, time} from './format.js';

const STATUS = '/v2/stats/cluster';

/** The verdict is withdrawn if its request takes longer. The request goes on, and so notices the recovery at once. */
const OVERDUE_MS = 3000;

let respondedAt = Date.now();
let isSilent = false;

const isMissing = member => ['silent', 'never started'].includes(member.role);
const tone = member => isMissing(member) ? 'down' : member.diskFault ? 'risk' : 'healthy';
const diskFault = member => member.diskFault ? ` · ${member.diskFault} disk` : '';
const byName = cluster => cluster.members.toSorted((one, other) => one.name.localeCompare(other.name, 'en', {numeric: true}));

/** With authentication on, only the findings for root name clients and prefixes. */
async function diagnosis() {
  const open = await get(STATUS);
  return session?.user && open.findings.length ? readAsRoot().catch(() => open) : open;
}

/** Returns 'recovered' for the first verdict after a silence. */
export async function showVerdict() {
  const overdue = setTimeout(showSilence, OVERDUE_MS, 'The member does not respond.');
  const cluster = await diagnosis().catch(failure => failure);
  clearTimeout(overdue);
  if (cluster instanceof Error) return showSilence(cluster.message);
  const wasSilent = isSilent;
  [respondedAt, isSilent] = [Date.now(), false];
  const findings = [...cluster.findings, ...cluster.notes.map(text => 'Note: ' + text)];
  const chips = byName(cluster).map(member => h('a', {class: `chip dim ${tone(member)}`, href: address({view: 'cluster'}), 'data-key': member.id},
    member.name || member.id, member.role !== 'follower' && ` (${member.role})`, diskFault(member)));
  $('health').className = cluster.state === 'down' ? 'down' : cluster.state === 'healthy' && !cluster.anonymousAccess ? 'healthy' : 'risk';
  update($('health'), h('h2', {id: 'headline'}, cluster.headline), h('div', {class: 'chips'}, chips), usage(cluster),
    findings.length > 0 && h('ul', {id: 'findings'}, findings.map(text => h('li', {}, visible(text)))));
  update($('self'), `${cluster.members.find(member => member.id === cluster.self)?.name ?? ''} · term ${cluster.term}`);
  return wasSilent && 'recovered';
}

function showSilence(cause) {
  isSilent = true;
  $('health').className = 'down';
  update($('health'), h('h2', {id: 'headline'}, `This member has not reported its state since ${time(respondedAt)}.`),
    h('ul', {id: 'findings'}, h('li', {}, cause, ' What the page shows may be out of date.')));
}

/** Shows the store against its quota, and against the memory for keys if that limit is the nearer one. */
function usage({members}) {
  const statuses = members.filter(member => member.status && !isMissing(member)).map(member => member.status);
  const fullest = (title, used, limit) => statuses.filter(status => used in status)
    .map(status => ({title, used: status[used], limit: status[limit], share: status[limit] > 0 ? status[used] / status[limit] : 0}))
    .sort((one, other) => other.share - one.share)[0];
  const store = fullest('Store', 'dataBytes', 'quotaBytes');
  const memory = fullest('Keys in memory', 'keyBytes', 'keyBytesMax');
  const percent = gauge => Math.round(100 * (gauge?.share ?? 0));
  return h('div', {id: 'usage', class: 'chips', 'aria-live': 'off'}, [store, percent(memory) > percent(store) && memory].filter(Boolean).map(gauge =>
    h('a', {class: 'dim', href: address({view: 'sizes'})}, `${gauge.title}: ${size(gauge.used)}`,
      gauge.limit > 0 ? [` of ${size(gauge.limit)} (${percent(gauge)} %)`, h('meter', {value: gauge.share})] : ', no limit')));
}

export async function clusterView() {
  const [cluster, rates] = await Promise.all([get(STATUS), get('/ui/rates')]);
  const columns = [['Name'], ['Role'], ['Behind', 'number'], ['Version'], ['Disk free', 'number'], ['Memory', 'number'],
    ['Status age', 'number'], ['Client URLs', 'mono'], ['Id', 'mono dim']];
  return [
    card('members', 'Members', null, table(columns, byName(cluster).map(member => row(member, member.id === cluster.self)),
      byName(cluster).map(member => member.id))),
    h('h2', {}, 'Rates and latencies ', dim('of this member')),
    charts(rates),
    h('p', {class: 'dim'}, `Waiting writes: ${count(rates.waitingWrites)}. Open watches: ${count(rates.watches)}.`,
      rates.slowWatches > 0 && ` Watches that were closed because they read too slowly: ${count(rates.slowWatches)}.`)];
}

function row(member, isSelf) {
  const url = member.clientURLs.find(each => /^https?:/.test(each));
  const name = member.name || member.id;
  const ifKnown = (value, format) => value !== undefined && format(value);
  return [
    url && !isSelf ? h('a', {href: url.replace(/\/*$/, '/ui#cluster')}, name) : [h('b', {}, name), isSelf && dim(' (this page)')],
    h('span', {class: tone(member) === 'healthy' ? '' : 'bad'}, member.role, diskFault(member)),
    [ifKnown(member.behind, count), ifKnown(member.behindSeconds, seconds => ` (${count(seconds)} s)`)],
    member.version, ifKnown(member.diskFree, size), ifKnown(member.memory, size),
    member.status ? `${Math.floor(member.status.ageMillis / 1000)} s` : 'no status', member.clientURLs.join(' '), member.id];
}
