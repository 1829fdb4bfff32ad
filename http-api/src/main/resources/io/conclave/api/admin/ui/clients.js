// The view "Clients": what each client uses of each member.

import {address} from './address.js';
import {readAsRoot} from './api.js';
import {visible} from './bytes.js';
import {button, card, dim, h, note, table} from './dom.js';
import {count, size} from './format.js';

const ROWS_MAX = 100;

const FIGURES = [
  ['connections', 'Connections', count],
  ['calls', 'Calls', count],
  ['watches', 'Watches', count],
  ['leaseGrants', 'Lease grants', count],
  ['requestsPerSecond', 'Requests/s', count],
  ['receivedBytesPerSecond', 'In/s', size],
  ['sentBytesPerSecond', 'Out/s', size],
  ['refusals', 'Refused', number => h('span', {class: number ? 'bad' : ''}, count(number))]];

export async function clientsView({sort}) {
  const {clients, clientGaps} = await readAsRoot();
  const isSorted = FIGURES.some(([field]) => field === sort);
  const listed = (isSorted ? clients.toSorted((one, other) => other[sort] - one[sort]) : clients).slice(0, ROWS_MAX);
  const rows = listed.map(client =>
    [visible(client.address), visible(client.name) || dim('none'), visible(client.member), ...FIGURES.map(([field, , format]) => format(client[field]))]);
  const columns = [['Address', 'mono'], ['User or certificate', 'mono'], ['Member'], ...FIGURES.map(([field, title]) =>
    [title, 'number', h('a', {href: address({view: 'clients', sort: field})}, title, field === sort && ' ↓')])];
  return card('clients', 'Clients', isSorted && button('Largest share first', {view: 'clients'}),
    clientGaps.map(gap => note('Note: ' + visible(gap))),
    table(columns, rows, listed.map(client => [client.address, client.name, client.member].join(' '))),
    clients.length > ROWS_MAX && note(`These are the first ${ROWS_MAX} of ${count(clients.length)}. conclavectl clients lists the others.`));
}
