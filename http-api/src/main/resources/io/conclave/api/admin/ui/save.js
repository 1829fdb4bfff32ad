// Reads and writes one key for the editor. Every write is guarded by the revision that the editor shows.

import {Failure, putV2, read, session, transact} from './api.js';
import {fromBase64, hexByte} from './bytes.js';

const V2_CONFLICTS = [404, 412];

/** Returns the bytes, the revision and the lease of a key. The bytes of a missing key are null. */
export async function load(key, revision) {
  const {kvs: [found] = []} = await read('kv/range', {key: btoa(key), revision});
  return {bytes: found ? fromBase64(found.value) : null, revision: found?.mod_revision ?? '0', lease: found?.lease};
}

/** Stores bytes, or deletes the key for null. Returns false if the key is no longer as it was loaded. */
export async function save(key, loaded, bytes) {
  const exists = loaded.bytes !== null;
  if (exists && bytes !== null && !loaded.lease) {
    const {entries = []} = await read('browse/keys', {prefix: btoa(key), limit: 1});
    const entry = entries.find(one => !one.dir && fromBase64(one.key) === key);
    if (entry?.mod_revision !== loaded.revision) return false;
    if (entry.expires) return saveWithTtl(key, entry, bytes);
  }
  const {succeeded = false} = await transact({
    compare: [{key: btoa(key), target: 'MOD', mod_revision: loaded.revision}],
    success: [bytes === null
      ? {request_delete_range: {key: btoa(key)}}
      : {request_put: {key: btoa(key), value: btoa(bytes), ignore_lease: exists}}]});
  return succeeded;
}

/** A put of v3 would remove the TTL. */
async function saveWithTtl(key, entry, bytes) {
  if (!session.v2) throw new Failure('this key has a TTL, which only the v2 API can keep, and that is off at this member');
  const encoded = text => text.replace(/[^\w/]/g, byte => '%' + hexByte(byte));
  try {
    await putV2(encoded(key), `prevIndex=${entry.mod_revision}&ttl=${Math.max(1, entry.TTL ?? 0)}&value=${encoded(bytes)}`);
    return true;
  } catch (failure) {
    if (V2_CONFLICTS.includes(failure.status)) return false;
    throw failure;
  }
}
