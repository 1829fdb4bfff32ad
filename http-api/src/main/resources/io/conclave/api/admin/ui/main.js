// Starts the page: shows the view that the address names, refreshes it, and handles the login and the search.

import {address, currentPlace} from './address.js';
import {logIn, logOut, read, refreshSession, session} from './api.js';
import {fromTyped, printable} from './bytes.js';
import {changesView, showFilters, typedFilters} from './changes.js';
import {clientsView} from './clients.js';
import {clusterView, showVerdict} from './cluster.js';
import {$, h, releaseRows, update} from './dom.js';
import {loginChanged} from './editor.js';
import {isRefusal} from './failure.js';
import {keysView} from './keys.js';
import {leasesView} from './leases.js';
import {locksView} from './locks.js';
import {removeOutageNotice, showNotice} from './notice.js';
import {hideSecret} from './secrets.js';
import {sizesView} from './sizes.js';

const REFRESH_MS = 2000;
/** A view that was slow to load twice in a row waits this many times as long before its refresh, to spare the member. */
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
let previousLoadMs = 0;
let refreshTimer;
let typingTimer;
let shownPlace = {};
let loginProblem = '';

/** Loads and shows the current view. The result of a load that another has overtaken is dropped. */
async function show(isRefresh) {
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
    if (!location.hash && await hasOnlyRootedKeys() && !$('prefix').value) return location.replace(address({view: 'keys', prefix: '/'}));
    content = await view.load(place);
  } catch (thrown) {
    failure = thrown;
  }
  if (thisLoad !== latestLoad) return;
  $('view').ariaBusy = false;
  if (!isRefresh) releaseRows();
  // After a failed refresh the last content stays, unless the user may no longer read it.
  if (!failure || isRefusal(failure) || address(place) !== address(shownPlace)) showContent(place, content);
  update($('problem'), loginProblem || failure?.message);
  if (!failure) removeOutageNotice();
  const loadMs = failure ? 0 : performance.now() - begun;
  const pause = Math.min(PAUSE_MS_MAX, Math.max(REFRESH_MS, PAUSE_FACTOR * Math.min(loadMs, previousLoadMs)));
  previousLoadMs = loadMs;
  refreshTimer = setTimeout(() => document.hidden || show(true), pause);
}

async function hasOnlyRootedKeys() {
  const {entries = []} = await read('browse/keys', {limit: 2});
  return !location.hash && entries.length === 1 && entries[0].key === btoa('/');
}

function showNavigation(place, view) {
  update($('tabs'), [...VIEWS].map(([name, {title, hasPrefix}]) =>
    h('a', {href: address({view: name, prefix: hasPrefix && place.prefix}), 'data-key': name, 'aria-current': name === place.view}, title)));
  $('search').hidden = !view.hasPrefix;
  update($('prefix').labels[0], place.view === 'keys' ? 'Search' : 'Prefix');
  $('prefix').placeholder = place.view === 'keys' ? 'Any part of a name' : 'The beginning of a name, such as /app/';
  $('filters').hidden = place.view !== 'changes' || Boolean(place.revision);
}

function showContent(place, content) {
  update($('view'), content);
  const differs = name => place[name] !== shownPlace[name];
  if (['view', 'prefix', 'from', 'revision'].some(differs)) {
    $('keys')?.scrollTo(0, 0);
    scrollTo(0, 0);
  }
  const reveal = selector => document.querySelector(selector)?.scrollIntoView({block: 'nearest'});
  if (place.key && ['key', 'prefix'].some(differs)) ['.entry[aria-current=true]', '#key'].forEach(reveal);
  if (differs('undo')) reveal('#undo');
  shownPlace = content ? place : {};
}

function showSession() {
  $('login').hidden = !session.enabled || Boolean(session.user);
  $('who').hidden = !session.user;
  $('logout').hidden = !session.token;
  update($('name'), session.user);
  update($('hint'), !session.v3 && 'The v3 API is off (--v3 off), so clients can create no leases, v3 locks or elections here.');
}

function navigated() {
  clearTimeout(typingTimer);
  const place = currentPlace();
  // The page opens at the directory /, which must not become the beginning of what the user types.
  $('prefix').value = place.view === 'keys' && place.prefix === '/' && !place.search ? '' : printable(place.prefix);
  showFilters(place);
  show();
}

/** A search adds one entry to the browser's history, which further typing replaces. */
function search() {
  clearTimeout(typingTimer);
  const {view, revision} = currentPlace();
  const prefix = fromTyped($('prefix').value);
  const target = address({view, revision, prefix, search: view === 'keys' && prefix.endsWith('/') && 1, ...view === 'changes' && typedFilters()});
  if (target !== location.hash) history[history.state?.isSearch ? 'replaceState' : 'pushState']({isSearch: true}, '', target);
  hideSecret();
  showNotice();
  show();
}

/** The next user must not see what the previous one could read. */
function userChanged() {
  $('password').value = '';
  hideSecret();
  showNotice();
  update($('view'));
  loginChanged(loginProblem);
  show();
  showVerdict();
}

async function watchVerdict() {
  // The time that loads took during an outage says nothing about their cost, and the member may now have another store.
  if (await showVerdict() === 'recovered') {
    previousLoadMs = 0;
    refreshSession().catch(() => {}).then(() => show(true));
  }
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
  showNotice();
  navigated();
});
addEventListener('sessionchange', showSession);
document.addEventListener('visibilitychange', () => document.hidden || show());

watchVerdict();
navigated();
