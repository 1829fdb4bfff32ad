package io.conclave.net.grpc;

import static io.conclave.base.Require.require;

import io.conclave.net.grpc.MessageType.Field;
import io.conclave.net.grpc.MessageType.Kind;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The messages and calls of etcd 3.5's API, and those that Conclave adds in the package {@code
 * conclavepb}: one table for gRPC and for the JSON gateway.
 */
public final class EtcdApi {
  /** The enums, one a line: the name, then the values, numbered from 0. */
  private static final String ENUMS =
      """
      SortOrder     NONE ASCEND DESCEND
      SortTarget    KEY VERSION CREATE MOD VALUE
      CompareResult EQUAL GREATER LESS NOT_EQUAL
      CompareTarget VERSION CREATE MOD VALUE LEASE
      AlarmType     NONE NOSPACE CORRUPT
      AlarmAction   GET ACTIVATE DEACTIVATE
      EventType     PUT DELETE
      FilterType    NOPUT NODELETE
      Type          READ WRITE READWRITE
      DowngradeAction VALIDATE ENABLE CANCEL
      ServingStatus UNKNOWN SERVING NOT_SERVING SERVICE_UNKNOWN
      """;

  /**
   * Each message with its fields as number, name and type. A star marks a repeated field, and a bar
   * marks a member of the message's oneof. No message has more than one oneof.
   */
  private static final String MESSAGES =
      """
      ResponseHeader        1:cluster_id:uint64 2:member_id:uint64 3:revision:int64 4:raft_term:uint64
      KeyValue              1:key:bytes 2:create_revision:int64 3:mod_revision:int64 4:version:int64\
                            5:value:bytes 6:lease:int64
      RangeRequest          1:key:bytes 2:range_end:bytes 3:limit:int64 4:revision:int64\
                            5:sort_order:SortOrder 6:sort_target:SortTarget 7:serializable:bool\
                            8:keys_only:bool 9:count_only:bool\
                            10:min_mod_revision:int64 11:max_mod_revision:int64\
                            12:min_create_revision:int64 13:max_create_revision:int64
      RangeResponse         1:header:ResponseHeader 2:kvs:KeyValue* 3:more:bool 4:count:int64
      PutRequest            1:key:bytes 2:value:bytes 3:lease:int64 4:prev_kv:bool\
                            5:ignore_value:bool 6:ignore_lease:bool
      PutResponse           1:header:ResponseHeader 2:prev_kv:KeyValue
      DeleteRangeRequest    1:key:bytes 2:range_end:bytes 3:prev_kv:bool
      DeleteRangeResponse   1:header:ResponseHeader 2:deleted:int64 3:prev_kvs:KeyValue*
      CompactionRequest     1:revision:int64 2:physical:bool
      CompactionResponse    1:header:ResponseHeader
      RequestOp             1:request_range:RangeRequest| 2:request_put:PutRequest|\
                            3:request_delete_range:DeleteRangeRequest| 4:request_txn:TxnRequest|
      ResponseOp            1:response_range:RangeResponse| 2:response_put:PutResponse|\
                            3:response_delete_range:DeleteRangeResponse| 4:response_txn:TxnResponse|
      Compare               1:result:CompareResult 2:target:CompareTarget 3:key:bytes\
                            4:version:int64| 5:create_revision:int64| 6:mod_revision:int64|\
                            7:value:bytes| 8:lease:int64| 64:range_end:bytes
      TxnRequest            1:compare:Compare* 2:success:RequestOp* 3:failure:RequestOp*
      TxnResponse           1:header:ResponseHeader 2:succeeded:bool 3:responses:ResponseOp*
      Event                 1:type:EventType 2:kv:KeyValue 3:prev_kv:KeyValue
      WatchCreateRequest    1:key:bytes 2:range_end:bytes 3:start_revision:int64\
                            4:progress_notify:bool 5:filters:FilterType* 6:prev_kv:bool\
                            7:watch_id:int64 8:fragment:bool
      WatchCancelRequest    1:watch_id:int64
      WatchProgressRequest
      WatchRequest          1:create_request:WatchCreateRequest| 2:cancel_request:WatchCancelRequest|\
                            3:progress_request:WatchProgressRequest|
      WatchResponse         1:header:ResponseHeader 2:watch_id:int64 3:created:bool 4:canceled:bool\
                            5:compact_revision:int64 6:cancel_reason:string 7:fragment:bool\
                            11:events:Event*
      LeaseGrantRequest     1:TTL:int64 2:ID:int64
      LeaseGrantResponse    1:header:ResponseHeader 2:ID:int64 3:TTL:int64 4:error:string
      LeaseRevokeRequest    1:ID:int64
      LeaseRevokeResponse   1:header:ResponseHeader
      LeaseKeepAliveRequest 1:ID:int64
      LeaseKeepAliveResponse 1:header:ResponseHeader 2:ID:int64 3:TTL:int64
      LeaseTimeToLiveRequest 1:ID:int64 2:keys:bool
      LeaseTimeToLiveResponse 1:header:ResponseHeader 2:ID:int64 3:TTL:int64 4:grantedTTL:int64\
                            5:keys:bytes*
      LeaseLeasesRequest
      LeaseStatus           1:ID:int64
      LeaseLeasesResponse   1:header:ResponseHeader 2:leases:LeaseStatus*
      Member                1:ID:uint64 2:name:string 3:peerURLs:string* 4:clientURLs:string*\
                            5:isLearner:bool
      MemberAddRequest      1:peerURLs:string* 2:isLearner:bool
      MemberAddResponse     1:header:ResponseHeader 2:member:Member 3:members:Member*
      MemberRemoveRequest   1:ID:uint64
      MemberRemoveResponse  1:header:ResponseHeader 2:members:Member*
      MemberUpdateRequest   1:ID:uint64 2:peerURLs:string*
      MemberUpdateResponse  1:header:ResponseHeader 2:members:Member*
      MemberPromoteRequest  1:ID:uint64
      MemberPromoteResponse 1:header:ResponseHeader 2:members:Member*
      MemberListRequest     1:linearizable:bool
      MemberListResponse    1:header:ResponseHeader 2:members:Member*
      MoveLeaderRequest     1:targetID:uint64
      MoveLeaderResponse    1:header:ResponseHeader
      AlarmRequest          1:action:AlarmAction 2:memberID:uint64 3:alarm:AlarmType
      AlarmMember           1:memberID:uint64 2:alarm:AlarmType
      AlarmResponse         1:header:ResponseHeader 2:alarms:AlarmMember*
      StatusRequest
      StatusResponse        1:header:ResponseHeader 2:version:string 3:dbSize:int64 4:leader:uint64\
                            5:raftIndex:uint64 6:raftTerm:uint64 7:raftAppliedIndex:uint64\
                            8:errors:string* 9:dbSizeInUse:int64 10:isLearner:bool
      DefragmentRequest
      DefragmentResponse    1:header:ResponseHeader
      HashRequest
      HashResponse          1:header:ResponseHeader 2:hash:uint32
      HashKVRequest         1:revision:int64
      HashKVResponse        1:header:ResponseHeader 2:hash:uint32 3:compact_revision:int64
      SnapshotRequest
      SnapshotResponse      1:header:ResponseHeader 2:remaining_bytes:uint64 3:blob:bytes\
                            4:version:string
      DowngradeRequest      1:action:DowngradeAction 2:version:string
      DowngradeResponse     1:header:ResponseHeader 2:version:string
      HealthCheckRequest    1:service:string
      HealthCheckResponse   1:status:ServingStatus
      LockRequest           1:name:bytes 2:lease:int64
      LockResponse          1:header:ResponseHeader 2:key:bytes
      UnlockRequest         1:key:bytes
      UnlockResponse        1:header:ResponseHeader
      LeaderKey             1:name:bytes 2:key:bytes 3:rev:int64 4:lease:int64
      CampaignRequest       1:name:bytes 2:lease:int64 3:value:bytes
      CampaignResponse      1:header:ResponseHeader 2:leader:LeaderKey
      LeaderRequest         1:name:bytes
      LeaderResponse        1:header:ResponseHeader 2:kv:KeyValue
      ResignRequest         1:leader:LeaderKey
      ResignResponse        1:header:ResponseHeader
      ProclaimRequest       1:leader:LeaderKey 2:value:bytes
      ProclaimResponse      1:header:ResponseHeader
      AuthEnableRequest
      AuthEnableResponse    1:header:ResponseHeader
      AuthDisableRequest
      AuthDisableResponse   1:header:ResponseHeader
      AuthStatusRequest
      AuthStatusResponse    1:header:ResponseHeader 2:enabled:bool 3:authRevision:uint64
      AuthenticateRequest   1:name:string 2:password:string
      AuthenticateResponse  1:header:ResponseHeader 2:token:string
      UserAddOptions        1:no_password:bool
      AuthUserAddRequest    1:name:string 2:password:string 3:options:UserAddOptions\
                            4:hashedPassword:string
      AuthUserAddResponse   1:header:ResponseHeader
      AuthUserGetRequest    1:name:string
      AuthUserGetResponse   1:header:ResponseHeader 2:roles:string*
      AuthUserListRequest
      AuthUserListResponse  1:header:ResponseHeader 2:users:string*
      AuthUserDeleteRequest 1:name:string
      AuthUserDeleteResponse 1:header:ResponseHeader
      AuthUserChangePasswordRequest 1:name:string 2:password:string 3:hashedPassword:string
      AuthUserChangePasswordResponse 1:header:ResponseHeader
      AuthUserGrantRoleRequest 1:user:string 2:role:string
      AuthUserGrantRoleResponse 1:header:ResponseHeader
      AuthUserRevokeRoleRequest 1:name:string 2:role:string
      AuthUserRevokeRoleResponse 1:header:ResponseHeader
      Permission            1:permType:Type 2:key:bytes 3:range_end:bytes
      AuthRoleAddRequest    1:name:string
      AuthRoleAddResponse   1:header:ResponseHeader
      AuthRoleGetRequest    1:role:string
      AuthRoleGetResponse   1:header:ResponseHeader 2:perm:Permission*
      AuthRoleListRequest
      AuthRoleListResponse  1:header:ResponseHeader 2:roles:string*
      AuthRoleDeleteRequest 1:role:string
      AuthRoleDeleteResponse 1:header:ResponseHeader
      AuthRoleGrantPermissionRequest 1:name:string 2:perm:Permission
      AuthRoleGrantPermissionResponse 1:header:ResponseHeader
      AuthRoleRevokePermissionRequest 1:role:string 2:key:bytes 3:range_end:bytes
      AuthRoleRevokePermissionResponse 1:header:ResponseHeader
      BrowsedEntry          1:key:bytes 2:dir:bool 3:keys:int64 4:value_size:int64 5:preview:bytes\
       6:expires:bool 7:TTL:int64 8:lease:int64 9:create_revision:int64\
       10:mod_revision:int64 11:version:int64
      BrowseKeysRequest     1:prefix:bytes 2:from:bytes 3:limit:int64
      BrowseKeysResponse    1:header:ResponseHeader 2:entries:BrowsedEntry* 3:next:bytes 4:keys:int64
      BrowsedLease          1:ID:int64 2:TTL:int64 3:grantedTTL:int64 4:keys:bytes* 5:key_count:int64\
       6:next_key:bytes
      BrowseLeasesRequest   1:from:int64 2:limit:int64 3:ID:int64 4:from_key:bytes
      BrowseLeasesResponse  1:header:ResponseHeader 2:leases:BrowsedLease* 3:next:int64 4:count:int64
      BrowsedLock           1:name:bytes 2:queue:BrowsedEntry* 3:waiters:int64
      BrowseLocksRequest    1:from:bytes 2:limit:int64
      BrowseLocksResponse   1:header:ResponseHeader 2:locks:BrowsedLock* 3:next:bytes 4:count:int64\
       5:incomplete:bool
      ChangeListRequest     1:key:bytes 2:range_end:bytes 3:min_revision:int64 4:max_revision:int64\
       5:newest_first:bool 6:skip:int64 7:limit:int64 8:values:bool\
       9:serializable:bool
      Change                1:revision:int64 2:time:int64 3:user:string 4:action:string 5:api:string\
       6:key:bytes 7:kv:KeyValue 8:prev_kv:KeyValue 9:value_size:int64\
       10:prev_value_size:int64 11:has_ttl:bool 12:prev_has_ttl:bool
      ChangeListResponse    1:header:ResponseHeader 2:changes:Change* 3:first_revision:int64\
       4:more:bool 5:next_revision:int64 6:next_skip:int64
      UsageGetRequest       1:prefix:bytes 2:limit:int64 3:by_name:bool 4:after:bytes\
       5:serializable:bool 6:live_only:bool
      Usage                 1:prefix:bytes 2:is_key:bool 3:keys:int64 4:live_bytes:int64\
       5:history_bytes:int64 6:recent_writes:int64
      UsageGetResponse      1:header:ResponseHeader 2:children:Usage* 3:total:Usage 4:more:bool\
       5:recent_seconds:int64
      RevisionGetRequest    1:time:int64
      RevisionGetResponse   1:header:ResponseHeader 2:revision:int64
      """;

  /**
   * Each call with its paths at the gateway, below the version. A star marks a streaming call. A
   * colon gives the name of the messages if it is not that of the call. A service without a package
   * is in etcdserverpb.
   */
  private static final String CALLS =
      """
      KV/Range                kv/range
      KV/Put                  kv/put
      KV/DeleteRange          kv/deleterange
      KV/Txn                  kv/txn
      KV/Compact:Compaction   kv/compaction
      Watch/Watch*            watch
      Lease/LeaseGrant        lease/grant
      Lease/LeaseRevoke       lease/revoke kv/lease/revoke
      Lease/LeaseKeepAlive*   lease/keepalive
      Lease/LeaseTimeToLive   lease/timetolive kv/lease/timetolive
      Lease/LeaseLeases       lease/leases kv/lease/leases
      Cluster/MemberAdd       cluster/member/add
      Cluster/MemberRemove    cluster/member/remove
      Cluster/MemberUpdate    cluster/member/update
      Cluster/MemberList      cluster/member/list
      Cluster/MemberPromote   cluster/member/promote
      Maintenance/Alarm       maintenance/alarm
      Maintenance/Status      maintenance/status
      Maintenance/Defragment  maintenance/defragment
      Maintenance/MoveLeader  maintenance/transfer-leadership
      Maintenance/Hash        maintenance/hash
      Maintenance/HashKV      maintenance/hashkv
      Maintenance/Snapshot*   maintenance/snapshot
      Maintenance/Downgrade   maintenance/downgrade
      Auth/AuthEnable         auth/enable
      Auth/AuthDisable        auth/disable
      Auth/AuthStatus         auth/status
      Auth/Authenticate       auth/authenticate
      Auth/UserAdd:AuthUserAdd                           auth/user/add
      Auth/UserGet:AuthUserGet                           auth/user/get
      Auth/UserList:AuthUserList                         auth/user/list
      Auth/UserDelete:AuthUserDelete                     auth/user/delete
      Auth/UserChangePassword:AuthUserChangePassword     auth/user/changepw
      Auth/UserGrantRole:AuthUserGrantRole               auth/user/grant
      Auth/UserRevokeRole:AuthUserRevokeRole             auth/user/revoke
      Auth/RoleAdd:AuthRoleAdd                           auth/role/add
      Auth/RoleGet:AuthRoleGet                           auth/role/get
      Auth/RoleList:AuthRoleList                         auth/role/list
      Auth/RoleDelete:AuthRoleDelete                     auth/role/delete
      Auth/RoleGrantPermission:AuthRoleGrantPermission   auth/role/grant
      Auth/RoleRevokePermission:AuthRoleRevokePermission auth/role/revoke
      v3lockpb.Lock/Lock                  lock/lock
      v3lockpb.Lock/Unlock                lock/unlock
      v3electionpb.Election/Campaign      election/campaign
      v3electionpb.Election/Proclaim      election/proclaim
      v3electionpb.Election/Leader        election/leader
      v3electionpb.Election/Observe*:Leader election/observe
      v3electionpb.Election/Resign        election/resign
      conclavepb.Browse/BrowseKeys        browse/keys
      conclavepb.Browse/BrowseLeases      browse/leases
      conclavepb.Browse/BrowseLocks       browse/locks
      conclavepb.History/ChangeList       history/changes
      conclavepb.History/RevisionGet      history/revision
      conclavepb.History/UsageGet         usage
      grpc.health.v1.Health/Check:HealthCheck
      grpc.health.v1.Health/Watch*:HealthCheck
      """;

  private static final Pattern READS =
      Pattern.compile("Range|LeaseTimeToLive|LeaseLeases|Leader|.*(Get|List|Status)");

  private static final String PACKAGE = "etcdserverpb.";
  private static final Map<String, List<String>> ENUM_VALUES = new HashMap<>();
  private static final Map<String, MessageType> TYPES = new HashMap<>();
  private static final Map<String, Call> BY_NAME = new HashMap<>();
  private static final Map<String, Call> BY_PATH = new HashMap<>();

  static {
    ENUMS
        .lines()
        .map(line -> line.split(" +"))
        .forEach(enumeration -> ENUM_VALUES.put(enumeration[0], rest(enumeration)));
    MESSAGES
        .lines()
        .map(line -> line.split(" +"))
        .forEach(message -> TYPES.put(message[0], type(message[0], rest(message))));
    CALLS
        .lines()
        .map(line -> line.split(" +"))
        .forEach(
            call -> {
              boolean streams = call[0].contains("*");
              String[] names = call[0].replace("*", "").split("[/:]");
              String messages = names[names.length - 1];
              Call known =
                  new Call(
                      (names[0].contains(".") ? "" : PACKAGE) + names[0] + "/" + names[1],
                      names[1],
                      type(messages + "Request"),
                      type(messages + "Response"),
                      streams,
                      BY_NAME.size());
              BY_NAME.put(known.path(), known);
              rest(call).forEach(json -> BY_PATH.put(json, known));
            });
  }

  private EtcdApi() {}

  /**
   * One method of a service.
   *
   * @param path the gRPC request path with package and service, without the leading slash
   * @param streams whether any number of messages may go in both directions; see {@link
   *     StreamedCall}
   * @param index the position among all calls, from 0
   */
  public record Call(
      String path,
      String name,
      MessageType request,
      MessageType response,
      boolean streams,
      int index) {
    /**
     * Whether the call never changes anything, so that it may still be refused after it has run.
     */
    public boolean isRead() {
      return READS.matcher(name).matches();
    }

    /** Returns the name of the service, without its package. */
    public String service() {
      return path.substring(path.lastIndexOf('.') + 1, path.indexOf('/'));
    }
  }

  private static List<String> rest(String[] parts) {
    return List.of(parts).subList(1, parts.length);
  }

  private static MessageType type(String name, List<String> fields) {
    List<Field> all = new ArrayList<>();
    for (String written : fields) {
      String[] parts = written.split(":");
      boolean repeated = parts[2].endsWith("*");
      boolean inOneof = parts[2].endsWith("|");
      String type = repeated || inOneof ? parts[2].substring(0, parts[2].length() - 1) : parts[2];
      List<String> values = ENUM_VALUES.getOrDefault(type, List.of());
      all.add(
          new Field(
              parts[1],
              Integer.parseInt(parts[0]),
              kind(type, values),
              type,
              values,
              repeated,
              inOneof,
              all.size()));
    }
    return new MessageType(name, all);
  }

  private static Kind kind(String type, List<String> enumValues) {
    return switch (type) {
      case "bytes" -> Kind.BYTES;
      case "string" -> Kind.STRING;
      case "bool" -> Kind.BOOL;
      case "int64" -> Kind.INT64;
      case "uint64" -> Kind.UINT64;
      case "uint32" -> Kind.UINT32;
      default -> enumValues.isEmpty() ? Kind.MESSAGE : Kind.ENUM;
    };
  }

  public static MessageType type(String name) {
    MessageType type = TYPES.get(name);
    require(type != null, "there is no message %s", name);
    return type;
  }

  /** Returns all calls by their gRPC paths. */
  public static Map<String, Call> grpcCalls() {
    return Map.copyOf(BY_NAME);
  }

  /** Returns all calls by their paths at the gateway, behind {@code /v3/}. */
  public static Map<String, Call> gatewayCalls() {
    return Map.copyOf(BY_PATH);
  }

  static Collection<MessageType> types() {
    return TYPES.values();
  }

  /**
   * @param path the gRPC request path, without the leading slash
   */
  public static Optional<Call> ofGrpc(String path) {
    return Optional.ofNullable(BY_NAME.get(path));
  }

  /** Whether the table has any call of the named service. */
  static boolean hasService(String name) {
    return BY_NAME.keySet().stream().anyMatch(known -> known.startsWith(name + "/"));
  }

  /**
   * @param path the part of the gateway path after {@code /v3/}
   */
  public static Optional<Call> ofGateway(String path) {
    return Optional.ofNullable(BY_PATH.get(path));
  }
}
