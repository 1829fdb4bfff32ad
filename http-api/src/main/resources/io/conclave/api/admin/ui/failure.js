// Words the failures of requests. The member uses etcd's texts, which name no remedy.

export const PERMISSION_DENIED = 7;
export const OUT_OF_RANGE = 11;
export const UNAVAILABLE = 14;
export const UNAUTHENTICATED = 16;

const NO_QUORUM = 'The member may have no leader, or a slow disk. Check the state of the cluster, and try again.';
const WORDINGS = [
  [/revision has been compacted/, 'This revision was compacted, so the history no longer has it. Older changes need an archive or a backup.'],
  [/is a future revision/, 'The store has not reached this revision.'],
  [/^(request timed out(, possibly.*)?|context deadline exceeded|Raft Internal Error)$/, `The cluster did not respond in time. ${NO_QUORUM}`],
  [/^(no leader|there is no connection available)$/, `The member cannot serve this now. ${NO_QUORUM}`],
  [/database space exceeded|^no space$/, 'The store is full. Delete keys or compact the history, or give the members more space.'],
  [/^too many requests$/, 'The member is overloaded. Try again later.'],
  [/^request is too large$/, 'The value is larger than the member accepts (--max-request-bytes).'],
  [/^(server stopped|not started)$/, 'The member is stopping or starting. Try again, or open the page of another member.'],
  [/^rpc not supported for learner$/, 'This member is a learner. Open the page of a voting member.'],
  [/^key not found$/, 'This key no longer exists.'],
  [/^requested lease not found$/, 'The lease of this key has ended.'],
  [/^(invalid auth token|revision of auth store is old)$/, 'The login is no longer valid. Log in again.']];

export class Failure extends Error {
  constructor(message, code, status) {
    super(WORDINGS.find(([raw]) => raw.test(message))?.[1] ?? message[0].toUpperCase() + message.slice(1).replace(/\.?$/, '.'));
    this.code = code;
    this.status = status;
  }
}

/** The request got no response from the member. */
export class Outage extends Failure {
  constructor(message) {
    super(message, UNAVAILABLE);
  }
}

export const isRefusal = failure => failure.code === PERMISSION_DENIED;
