// Starts the page: shows the view that the address names, refreshes it, and handles the login and the search.

import {address, currentPlace} from './address.js';
import {isRefusal, logIn, logOut, read, refreshSession, session} from './api.js';
import {fromTyped, printable} from './bytes.js';
import {changesView, showFilters, typedFilters} from './changes.js';
import {clientsView} from './clients.js';
import {clusterView, showVerdict} from './cluster.js';
import {$, h, update} from './dom.js';
import {keysView} from './keys.js';
import {leasesView} from './leases.js';
import {locksView} from './locks.js';
import {hideSecret} from './secrets.js';
import {sizesView} from './sizes.js';

const REFRESH_MS = 2000;
/** A view that is slow to load waits this many times as long before its refresh, to spare the member. */
const PAUSE_FACTOR = 10;
const PAUSE_MS_MAX = 30_000;
const TYPING_MS = 200;

const VIEWS = new Map([
  ['keys', {title: 'Keys', load: keysView, hasPrefix: true}],
  ['changes', {title: 'Changes', load: changesView, hasPrefix: true}],
  ['sizes', {title: 'Sizes', load: sizesView, hasPrefix: true}],
  ['leases', {title: 'Leases', load: leasesView}],
  ['locks', {title: 'Locks', load: locksView}],
  ['clients', {title: 'Clients', load: clientsView}],
  ['cluster', {title: 'Cluster', load: clusterView}]]);

let latestLoad = 0;
let refreshTimer;
let typingTimer;
let shownPlace = {};
let loginProblem = '';

/** Loads and shows the current view. The result of a load that another has overtaken is dropped. */
async function show() {
  clearTimeout(refreshTimer);
  const thisLoad = ++latestLoad;
  const begun = performance.now();
  const place = currentPlace();
  if (!VIEWS.has(place.view)) place.view = 'keys';
  const view = VIEWS.get(place.view);
  showNavigation(place, view);
  $('view').ariaBusy = address(place) !== address(shownPlace);
  let content, failure;
  try {
    if (!session) await refreshSession();
    if (!location.hash && await hasOnlyRootedKeys()) return location.replace(address({view: 'keys', prefix: '/'}));
    content = await view.load(place);
  } catch (thrown) {
    failure = thrown;
  }
  if (thisLoad !== latestLoad) return;
  $('view').ariaBusy = false;
  // After a failed refresh the last content stays, unless the user may no longer read it.
  if (!failure || isRefusal(failure) || address(place) !== address(shownPlace)) showContent(place, content);
  update($('problem'), loginProblem || failure?.message);
  showSession();
  const pause = Math.min(PAUSE_MS_MAX, Math.max(REFRESH_MS, failure ? 0 : PAUSE_FACTOR * (performance.now() - begun)));
  refreshTimer = setTimeout(() => document.hidden || show(), pause);
}

async function hasOnlyRootedKeys() {
  const {entries = []} = await read('browse/keys', {limit: 2});
  return !location.hash && entries.length === 1 && entries[0].key === btoa('/');
}

function showNavigation(place, view) {
  update($('tabs'), [...VIEWS].map(([name, {title, hasPrefix}]) =>
    h('a', {href: address({view: name, prefix: hasPrefix && place.prefix}), 'aria-current': name === place.view}, title)));
  $('search').hidden = !view.hasPrefix;
  $('filters').hidden = place.view !== 'changes' || Boolean(place.revision);
}

function showContent(place, content) {
  update($('view'), content);
  const differs = name => place[name] !== shownPlace[name];
  if (['view', 'prefix', 'from', 'revision'].some(differs)) {
    $('keys')?.scrollTo(0, 0);
    scrollTo(0, 0);
  }
  if (differs('key') && place.key) $('key')?.scrollIntoView({block: 'nearest'});
  shownPlace = place;
}

function showSession() {
  if (!session) return;
  $('login').hidden = !session.enabled || Boolean(session.user);
  $('who').hidden = !session.user;
  $('logout').hidden = !session.token;
  update($('name'), session.user);
  update($('hint'), !session.v3 && 'The v3 API is off (--v3 off), so clients can create no leases, v3 locks or elections here.');
}

function navigated() {
  clearTimeout(typingTimer);
  $('prefix').value = printable(currentPlace().prefix);
  showFilters(currentPlace());
  show();
}

function search() {
  clearTimeout(typingTimer);
  const {view, revision} = currentPlace();
  history.replaceState(null, '', address({view, revision, prefix: fromTyped($('prefix').value), ...view === 'changes' && typedFilters()}));
  show();
}

/** The next user must not see what the previous one could read. */
function userChanged() {
  $('password').value = '';
  hideSecret();
  update($('notice'));
  update($('view'));
  show();
  showVerdict();
}

async function watchVerdict() {
  await showVerdict();
  setTimeout(function whenVisible() {
    if (document.hidden) setTimeout(whenVisible, REFRESH_MS);
    else watchVerdict();
  }, REFRESH_MS);
}

$('login').addEventListener('submit', async event => {
  event.preventDefault();
  loginProblem = await logIn($('user').value, $('password').value).then(() => '', failure => failure.message);
  userChanged();
});
$('logout').addEventListener('click', () => {
  logOut();
  userChanged();
});
$('search').addEventListener('submit', event => {
  event.preventDefault();
  search();
});
$('clear').addEventListener('click', () => {
  showFilters({});
  search();
});
$('search').addEventListener('input', () => {
  clearTimeout(typingTimer);
  typingTimer = setTimeout(search, TYPING_MS);
});
addEventListener('hashchange', () => {
  loginProblem = '';
  update($('notice'));
  navigated();
});
document.addEventListener('visibilitychange', () => document.hidden || show());

watchVerdict();
navigated();
