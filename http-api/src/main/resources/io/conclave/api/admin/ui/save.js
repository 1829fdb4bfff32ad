// Reads and writes one key for the editor. Every write is guarded by the revision that the editor shows.

import {putV2, read, session, transact} from './api.js';
import {fromBase64, hexByte} from './bytes.js';
import {Failure, UNAVAILABLE, isRefusal} from './failure.js';

const V2_CONFLICTS = [404, 412];
const FORBIDDEN = 403;
const SERVER_ERROR = 500;
const TTL_NEEDS_V2 = 'this key has a TTL, which only the v2 API can keep, and that is off at this member';

/** Returns the bytes, the revision and the lease of a key, and whether it expires. The bytes of a missing key are null. */
export async function load(key) {
  const {kvs: [found] = []} = await read('kv/range', {key: btoa(key)});
  if (!found) return {bytes: null, revision: '0'};
  const isExpiring = Boolean(found.lease || (await entryOf(key))?.expires);
  return {bytes: fromBase64(found.value), revision: found.mod_revision, lease: found.lease, isExpiring};
}

async function entryOf(key) {
  const {entries = []} = await read('browse/keys', {prefix: btoa(key), limit: 1});
  return entries.find(one => !one.dir && fromBase64(one.key) === key);
}

/** Returns the change that has removed a key after it was loaded, if the history still has it. */
export async function removalOf(key, loaded) {
  const {changes: [last] = []} = await read('history/changes', {key: btoa(key), newest_first: true, limit: 1}).catch(() => ({}));
  return last && !last.kv && BigInt(last.revision) > BigInt(loaded.revision) ? last : undefined;
}

const guardedWrite = (key, revision, bytes, exists) => ({
  compare: [{key: btoa(key), target: 'MOD', mod_revision: revision}],
  success: [bytes === null
    ? {request_delete_range: {key: btoa(key)}}
    : {request_put: {key: btoa(key), value: btoa(bytes), ignore_lease: exists}}]});

/**
 * Returns the reason why the member would refuse to write a key, if it would. The member checks the origin and the
 * permissions of a transaction whose comparison fails too, and no key has the revision -1.
 */
export async function refusalOf(key, loaded, isDelete) {
  if (!isDelete && loaded.isExpiring && !loaded.lease && !session.v2) return new Failure(TTL_NEEDS_V2).message;
  return transact(guardedWrite(key, '-1', isDelete ? null : '', false))
    .then(() => '', failure => isRefusal(failure) || failure.status === FORBIDDEN ? failure.message : '');
}

/** Stores bytes, or deletes the key for null. Returns false if the key is no longer as it was loaded. */
export async function save(key, loaded, bytes) {
  // A store that has replaced the first one may have another value at the same revision.
  if ((await load(key)).bytes !== loaded.bytes) return false;
  const exists = loaded.bytes !== null;
  if (exists && bytes !== null && !loaded.lease) {
    const entry = await entryOf(key);
    if (entry?.mod_revision !== loaded.revision) return false;
    if (entry.expires) return saveWithTtl(key, entry, bytes).catch(failedWrite);
  }
  const {succeeded = false} = await transact(guardedWrite(key, loaded.revision, bytes, exists)).catch(failedWrite);
  return succeeded;
}

function failedWrite(failure) {
  if (failure.code === UNAVAILABLE || failure.status >= SERVER_ERROR) failure.message += ' The change may still have been made. It is safe to repeat it.';
  throw failure;
}

/** A put of v3 would remove the TTL. */
async function saveWithTtl(key, entry, bytes) {
  if (!session.v2) throw new Failure(TTL_NEEDS_V2);
  const encoded = text => text.replace(/[^\w/]/g, byte => '%' + hexByte(byte));
  try {
    await putV2(encoded(key), `prevIndex=${entry.mod_revision}&ttl=${Math.max(1, entry.TTL ?? 0)}&value=${encoded(bytes)}`);
    return true;
  } catch (failure) {
    if (V2_CONFLICTS.includes(failure.status)) return false;
    throw failure;
  }
}
