// Sends the page's requests, and holds its login. The password and the token stay in memory.

import {fromText} from './bytes.js';
import {Failure, Outage, PERMISSION_DENIED, UNAUTHENTICATED} from './failure.js';
import {jsonOf} from './json.js';

const TIMEOUT_MS = 30_000;

/** The member's URL, which has a path if a proxy serves the member below one. */
export const ROOT = location.origin + location.pathname.replace(/\/ui$/, '');

let password = '';

/** The response of /ui/user: the user, its token, and the APIs that are on. */
export let session = null;

export const get = (path, authorization) => send(path, authorization, {});

async function send(path, authorization, {method, type, body}) {
  const headers = {...authorization && {Authorization: authorization}, ...type && {'Content-Type': type}};
  let response, text;
  try {
    response = await fetch(ROOT + path, {method, headers, body, cache: 'no-store', signal: AbortSignal.timeout(TIMEOUT_MS)});
    text = await response.text();
  } catch {
    throw new Outage('the member does not respond');
  }
  const {value} = jsonOf(text);
  if (response.ok && value) return value;
  const isPlain = !response.ok && /^text\/plain/.test(response.headers.get('Content-Type')) && !text.includes('</');
  const message = value?.message ?? (isPlain && text.trim());
  if (message) throw new Failure(String(message).replace(/^etcdserver: /, ''), value?.code, response.status);
  throw new Outage(`a proxy has responded instead of the member, with the status ${`${response.status} ${response.statusText}`.trim()}`);
}

function setSession(fresh) {
  session = fresh;
  dispatchEvent(new Event('sessionchange'));
}

export async function refreshSession() {
  const used = password;
  const fresh = await get('/ui/user', used);
  if (used === password) setSession(fresh);
}

export async function logIn(user, secret) {
  const basic = 'Basic ' + btoa(fromText(`${user}:${secret}`));
  const fresh = await get('/ui/user', basic);
  password = basic;
  setSession(fresh);
}

export function logOut() {
  password = '';
  setSession({...session, user: '', token: ''});
}

/** Makes a v3 call that reads. */
export const read = (call, request) =>
  withToken('read', token => get(`/ui/read/${call}?${encodeURIComponent(JSON.stringify(request))}`, token));

const post = (verb, path, request) =>
  withToken(verb, token => send(path, token, {method: 'POST', type: 'application/json', body: JSON.stringify(request)}));

/** Runs a transaction, which needs --ui edit. */
export const transact = request => post('write', '/ui/save', request);

/** Lets the member compare two values by field, which needs --ui edit too. */
export const compareFields = (before, after) => post('read', '/ui/compare', {before: btoa(before), after: btoa(after)});

export const putV2 = (path, form) => send(`/v2/keys${path}`, password, {method: 'PUT', type: 'application/x-www-form-urlencoded', body: form});

/** An expired token is replaced once. */
async function withToken(verb, call, mayRetry = true) {
  try {
    return await call(session.token);
  } catch (failure) {
    if (failure.code === UNAUTHENTICATED && mayRetry) {
      await refreshSession().catch(refused => {
        if (!/^Wrong user/.test(refused.message)) throw refused;
        logOut();
        throw new Failure('your password has changed, or your user was removed. Log in again', PERMISSION_DENIED);
      });
      return withToken(verb, call, false);
    }
    if (failure.message === 'User name is empty.') {
      if (!session.enabled) await refreshSession();
      throw new Failure(`log in to ${verb} this`, PERMISSION_DENIED);
    }
    throw failure.code === PERMISSION_DENIED ? new Failure(`this user may not ${verb} this`, PERMISSION_DENIED) : failure;
  }
}

/** The session that has turned out not to be root's. */
let refusedSession;

/** Reads the cluster's state with the table of clients, and with the names that only root may see. */
export async function readAsRoot() {
  const used = session;
  const refusal = new Failure('log in as root to see the clients', PERMISSION_DENIED);
  if (used === refusedSession && password) throw refusal;
  const cluster = await get('/admin/cluster', password).catch(async failure => {
    if (failure.status !== 401) throw failure;
    refusedSession = used;
    if (!session.enabled) await refreshSession();
    throw refusal;
  });
  if (used.user !== session.user) throw refusal;
  return cluster;
}

/** Wraps a function so that it is called again only for another id or another session. */
export function remembering(load, entriesMax) {
  let results = new Map();
  let owner;
  return (id, ...rest) => {
    if (owner !== session) [owner, results] = [session, new Map()];
    if (!results.has(id)) {
      if (results.size >= entriesMax) results.delete(results.keys().next().value);
      const result = load(...rest);
      results.set(id, result);
      result.catch(() => results.delete(id));
    }
    return results.get(id);
  };
}
