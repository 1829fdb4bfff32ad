// Draws the rates and latencies that the member has sampled.

import {session} from './api.js';
import {card, dim, h} from './dom.js';
import {rounded} from './format.js';

const HEIGHT = 100;
/** The charts span at least this many samples, and grow to all that the member keeps. */
const SPAN_MIN = 24;

const SERIES = [
  ['v3Reads', 'v3 reads', 'v3'],
  ['v3Writes', 'v3 puts and deletes', 'v3'],
  ['v3Transactions', 'v3 transactions', 'v3'],
  ['v2Requests', 'v2 requests for keys', 'v2'],
  ['proposals', 'Writes until applied'],
  ['syncs', 'Syncs of the disk']];

const latency = seconds => !seconds ? '–' : seconds < 1 ? `${rounded(seconds * 1000)} ms` : `${rounded(seconds)} s`;

export const charts = rates => h('div', {id: 'charts'},
  SERIES.filter(([, , api]) => !api || session[api]).map(([name, title]) => chartCard(name, title, rates)));

function chartCard(name, title, rates) {
  const samples = rates[name];
  const minutes = Math.ceil(Math.max(SPAN_MIN, samples.length) * rates.intervalSeconds / 60);
  const span = minutes * 60 / rates.intervalSeconds;
  const [perSecond, medians, p99s] = [0, 1, 2].map(column => samples.map(sample => sample[column]));
  const [topRate, topLatency] = [perSecond, p99s].map(values => Math.max(0, ...values));
  const x = at => span - samples.length + at;
  // An interval without requests has a rate of 0, but no latency.
  const line = (values, top, hasGaps) => values.map((value, at) => hasGaps && !value ? ''
    : `${at === 0 || hasGaps && !values[at - 1] ? 'M' : 'L'}${x(at)} ${(HEIGHT * (1 - value / (top || 1))).toFixed(1)}h0`).join('');
  const plot = (label, ...paths) => h('svg', {viewBox: `0 0 ${span - 1} ${HEIGHT}`, preserveAspectRatio: 'none', role: 'img', 'aria-label': `${title}: ${label}`},
    paths.map(([kind, d]) => h('path', {class: kind, d})));
  const rate = line(perSecond, topRate, false);
  return card(name, title, h('b', {class: 'rate'}, `${rounded(perSecond.at(-1) ?? 0)} / s`),
    h('figure', {}, h('figcaption', {}, dim('per second'), dim(`peak ${rounded(topRate)}`)),
      plot('rate', ['rate area', rate && `${rate}V${HEIGHT}H${x(0)}z`], ['rate', rate])),
    h('figure', {},
      h('figcaption', {}, h('span', {class: 'median'}, `median ${latency(medians.at(-1))}`),
        h('span', {class: 'p99'}, `p99 ${latency(p99s.at(-1))}`), dim(`peak ${latency(topLatency)}`)),
      plot('latency', ['p99', line(p99s, topLatency, true)], ['median', line(medians, topLatency, true)])),
    h('div', {class: 'axis'}, dim(`${minutes} min ago`), dim('now')));
}
