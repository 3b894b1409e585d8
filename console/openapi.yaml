openapi: 3.1.0
info:
  title: Moldau console API
  version: "1"
  description: |
    The JSON API behind Moldau's web console, on the admin port of every node. The node turns each call into Kafka requests, which it
    sends as the logged-in user, so ACLs and quotas apply.

    A request with a body needs `Content-Type: application/json`. Times are milliseconds since 1970. `warnings` says what is missing
    from a response, for example because a broker did not respond; the affected values are null or left out.
    Operations with `x-restricted` read records or change the cluster. If the console needs no login, they need the node's token,
    which `moldau console` prints, unless `moldau.console.allow.remote` is true.
servers: [{url: /api/v1}]
security: [{token: []}, {}]
paths:
  /session:
    get:
      operationId: getSession
      summary: Whether a login is needed, and who is logged in. Needs no token.
      responses:
        "200": {description: The session, content: {application/json: {schema: {$ref: "#/components/schemas/Session"}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: logIn
      summary: Log in with the user name and password of SASL/SCRAM or SASL/PLAIN.
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Credentials"}}}}
      responses:
        "200": {description: The token for later calls, content: {application/json: {schema: {$ref: "#/components/schemas/Token"}}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: logOut
      summary: End the token's session.
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Error"}
  /cluster:
    get:
      operationId: getCluster
      summary: The brokers and the controller quorum.
      responses:
        "200": {description: The cluster, content: {application/json: {schema: {$ref: "#/components/schemas/Cluster"}}}}
        default: {$ref: "#/components/responses/Error"}
  /cluster/configs:
    get:
      operationId: getClusterConfigs
      summary: The dynamic defaults of all brokers, by key. A key that is not set has its built-in default, which a broker's file may override.
      responses:
        "200": {description: The configuration, content: {application/json: {schema: {$ref: "#/components/schemas/ConfigList"}}}}
        default: {$ref: "#/components/responses/Error"}
    patch:
      operationId: alterClusterConfigs
      summary: Set or delete dynamic defaults of all brokers.
      x-restricted: true
      parameters:
        - {$ref: "#/components/parameters/yes"}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/ConfigChanges"}}}}
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Error"}
  /health:
    get:
      operationId: getHealth
      summary: The verdict of `moldau cluster health`. The status is 200 for an unhealthy cluster too.
      responses:
        "200": {description: The verdict, content: {application/json: {schema: {$ref: "#/components/schemas/Health"}}}}
        default: {$ref: "#/components/responses/Error"}
  /traffic:
    get:
      operationId: getTraffic
      summary: Each broker's counters since it started. Subtract two responses to get rates.
      responses:
        "200": {description: The counters, content: {application/json: {schema: {$ref: "#/components/schemas/Traffic"}}}}
        default: {$ref: "#/components/responses/Error"}
  /traffic/history:
    get:
      operationId: getTrafficHistory
      summary: The cluster's rates per second and produce latency in the last hour, every 10 s, the oldest first.
      responses:
        "200": {description: The points, content: {application/json: {schema: {$ref: "#/components/schemas/TrafficHistory"}}}}
        default: {$ref: "#/components/responses/Error"}
  /group/history:
    get:
      operationId: getLagHistory
      summary: A group's lag in the topics that the user may describe, each minute of the last hour, the oldest first.
      parameters:
        - {$ref: "#/components/parameters/group"}
      responses:
        "200": {description: The points, content: {application/json: {schema: {$ref: "#/components/schemas/LagHistory"}}}}
        default: {$ref: "#/components/responses/Error"}
  /brokers/{broker}:
    parameters: [{$ref: "#/components/parameters/broker"}]
    get:
      operationId: getBroker
      summary: A registered broker.
      responses:
        "200": {description: The broker, content: {application/json: {schema: {$ref: "#/components/schemas/Broker"}}}}
        default: {$ref: "#/components/responses/Error"}
  /brokers/{broker}/version:
    parameters: [{$ref: "#/components/parameters/broker"}]
    get:
      operationId: getBrokerVersion
      summary: The broker's release of Moldau; null if it reports none.
      responses:
        "200": {description: The release, content: {application/json: {schema: {$ref: "#/components/schemas/BrokerVersion"}}}}
        default: {$ref: "#/components/responses/Error"}
  /brokers/{broker}/disks:
    parameters: [{$ref: "#/components/parameters/broker"}]
    get:
      operationId: listDisks
      summary: The broker's log directories. The counts cover all topics.
      responses:
        "200": {description: The directories, content: {application/json: {schema: {$ref: "#/components/schemas/DiskList"}}}}
        default: {$ref: "#/components/responses/Error"}
  /brokers/{broker}/clients:
    parameters: [{$ref: "#/components/parameters/broker"}]
    get:
      operationId: listClients
      summary: The broker's 1,000 busiest clients, by bytes. Rates are per second, over the last 5 to 10 s.
      responses:
        "200": {description: The clients, content: {application/json: {schema: {$ref: "#/components/schemas/ClientList"}}}}
        default: {$ref: "#/components/responses/Error"}
  /brokers/{broker}/configs:
    parameters: [{$ref: "#/components/parameters/broker"}]
    get:
      operationId: getBrokerConfigs
      summary: The broker's configuration, by key.
      responses:
        "200": {description: The configuration, content: {application/json: {schema: {$ref: "#/components/schemas/ConfigList"}}}}
        default: {$ref: "#/components/responses/Error"}
    patch:
      operationId: alterBrokerConfigs
      summary: Set or delete this broker's dynamic keys.
      x-restricted: true
      parameters:
        - {$ref: "#/components/parameters/yes"}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/ConfigChanges"}}}}
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Error"}
  /brokers/{broker}/decommission:
    parameters: [{$ref: "#/components/parameters/broker"}]
    get:
      operationId: getDecommission
      summary: The next step of decommissioning the broker. Changes nothing.
      responses:
        "200": {description: The step, content: {application/json: {schema: {$ref: "#/components/schemas/Decommission"}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: advanceDecommission
      summary: Perform a step. It is refused unless it is the next one.
      x-restricted: true
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/DecommissionStep"}}}}
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Error"}
  /users:
    get:
      operationId: listUsers
      summary: The users that have SCRAM credentials, by name.
      responses:
        "200": {description: The users, content: {application/json: {schema: {$ref: "#/components/schemas/UserList"}}}}
        default: {$ref: "#/components/responses/Error"}
  /user:
    put:
      operationId: setUser
      summary: Create a user or change its password, for both SCRAM mechanisms.
      x-restricted: true
      parameters:
        - {$ref: "#/components/parameters/new"}
        - {$ref: "#/components/parameters/yes"}
        - {$ref: "#/components/parameters/user"}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Password"}}}}
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: deleteUser
      summary: Delete a user's credentials. Its ACLs, quotas and tokens stay.
      x-restricted: true
      parameters:
        - {$ref: "#/components/parameters/user"}
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Error"}
  /acls:
    get:
      operationId: listAcls
      summary: One page of the ACLs, by principal.
      parameters:
        - {$ref: "#/components/parameters/from"}
        - {$ref: "#/components/parameters/limit"}
        - {name: principal, in: query, description: Only the ACLs of exactly this principal., schema: {type: string}}
        - {name: search, in: query, description: A part of the principal or of the resource's name., schema: {type: string}}
      responses:
        "200": {description: The ACLs, content: {application/json: {schema: {$ref: "#/components/schemas/AclList"}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: createAcls
      summary: Create ACLs. If only some fail, they are in `warnings`.
      x-restricted: true
      parameters:
        - {$ref: "#/components/parameters/yes"}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/AclChanges"}}}}
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Error"}
  /acls/delete:
    post:
      operationId: deleteAcls
      summary: Delete exactly these ACLs.
      x-restricted: true
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/AclChanges"}}}}
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Error"}
  /acls/check:
    post:
      operationId: checkAccess
      summary: Whether a broker's authorizer allows an operation, and why. Changes nothing.
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Access"}}}}
      responses:
        "200": {description: The decision, content: {application/json: {schema: {$ref: "#/components/schemas/Decision"}}}}
        default: {$ref: "#/components/responses/Error"}
  /cluster/permissions:
    get:
      operationId: getClusterPermissions
      summary: The operations on the cluster that the ACLs deny the user.
      responses:
        "200": {description: The operations, content: {application/json: {schema: {$ref: "#/components/schemas/Permissions"}}}}
        default: {$ref: "#/components/responses/Error"}
  /topics/{topic}/permissions:
    parameters: [{$ref: "#/components/parameters/topic"}]
    get:
      operationId: getTopicPermissions
      summary: The operations on the topic that the ACLs deny the user.
      responses:
        "200": {description: The operations, content: {application/json: {schema: {$ref: "#/components/schemas/Permissions"}}}}
        default: {$ref: "#/components/responses/Error"}
  /group/permissions:
    get:
      operationId: getGroupPermissions
      summary: The operations on the group that the ACLs deny the user.
      parameters:
        - {$ref: "#/components/parameters/group"}
      responses:
        "200": {description: The operations, content: {application/json: {schema: {$ref: "#/components/schemas/Permissions"}}}}
        default: {$ref: "#/components/responses/Error"}
  /quotas:
    get:
      operationId: listQuotas
      summary: All client quotas.
      responses:
        "200": {description: The quotas, content: {application/json: {schema: {$ref: "#/components/schemas/QuotaList"}}}}
        default: {$ref: "#/components/responses/Error"}
    patch:
      operationId: alterQuotas
      summary: Set quotas of one entity. A null value deletes one.
      x-restricted: true
      parameters:
        - {$ref: "#/components/parameters/new"}
        - {$ref: "#/components/parameters/yes"}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Quota"}}}}
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Error"}
  /topics:
    get:
      operationId: listTopics
      summary: All topics that the user may describe, by name.
      responses:
        "200": {description: The topics, content: {application/json: {schema: {$ref: "#/components/schemas/TopicList"}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: createTopic
      summary: Create a topic.
      x-restricted: true
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/NewTopic"}}}}
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Error"}
  /deleted-topics:
    get:
      operationId: listDeletedTopics
      summary: The deleted topics that can be undeleted and that the user may describe, by name.
      responses:
        "200": {description: The topics, content: {application/json: {schema: {$ref: "#/components/schemas/DeletedTopicList"}}}}
        default: {$ref: "#/components/responses/Error"}
  /deleted-topics/undelete:
    post:
      operationId: undeleteTopic
      summary: Bring a deleted topic back. It needs consent to replace a topic with that name, or if logs are missing.
      x-restricted: true
      parameters:
        - {$ref: "#/components/parameters/yes"}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Undeletion"}}}}
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Error"}
  /topics/{topic}:
    parameters: [{$ref: "#/components/parameters/topic"}]
    get:
      operationId: getTopic
      summary: One page of a topic's partitions, with offsets and the lag of each replica.
      parameters:
        - {$ref: "#/components/parameters/from"}
        - {$ref: "#/components/parameters/limit"}
        - name: problems
          in: query
          description: Only partitions without a leader, or with a replica that is not in the ISR.
          schema: {type: boolean, default: false}
      responses:
        "200": {description: The topic, content: {application/json: {schema: {$ref: "#/components/schemas/Topic"}}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: deleteTopic
      summary: Delete a topic and its records.
      x-restricted: true
      parameters:
        - {$ref: "#/components/parameters/yes"}
        - {name: topic_id, in: query, schema: {type: string}, description: A topic with another id is not deleted.}
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Error"}
  /topics/{topic}/summary:
    parameters: [{$ref: "#/components/parameters/topic"}]
    get:
      operationId: getTopicSummary
      summary: The topic's totals, as in the list of topics, and its end offsets.
      parameters:
        - {name: size, in: query, description: Also find the size. That needs Describe on the cluster., schema: {type: boolean}}
      responses:
        "200": {description: The totals, content: {application/json: {schema: {$ref: "#/components/schemas/TopicSummary"}}}}
        default: {$ref: "#/components/responses/Error"}
  /topics/{topic}/partitions:
    parameters: [{$ref: "#/components/parameters/topic"}]
    post:
      operationId: addPartitions
      summary: Raise the number of partitions.
      x-restricted: true
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/PartitionCount"}}}}
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Error"}
  /topics/{topic}/configs:
    parameters: [{$ref: "#/components/parameters/topic"}]
    get:
      operationId: getTopicConfigs
      summary: The topic's configuration, by key.
      responses:
        "200": {description: The configuration, content: {application/json: {schema: {$ref: "#/components/schemas/ConfigList"}}}}
        default: {$ref: "#/components/responses/Error"}
    patch:
      operationId: alterTopicConfigs
      summary: Set or delete keys.
      x-restricted: true
      parameters:
        - {$ref: "#/components/parameters/yes"}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/ConfigChanges"}}}}
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Error"}
  /topics/{topic}/records:
    parameters: [{$ref: "#/components/parameters/topic"}]
    post:
      operationId: produceRecord
      summary: Produce one record with acks=all.
      x-restricted: true
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/NewRecord"}}}}
      responses:
        "200": {description: Where it was written, content: {application/json: {schema: {$ref: "#/components/schemas/Position"}}}}
        default: {$ref: "#/components/responses/Error"}
  /topics/{topic}/records/read:
    parameters: [{$ref: "#/components/parameters/topic"}]
    post:
      operationId: readRecords
      summary: Read records without a group. A call has limits on time and bytes, so it may end early; `positions` continues it.
      x-restricted: true
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/RecordQuery"}}}}
      responses:
        "200": {description: The records, content: {application/json: {schema: {$ref: "#/components/schemas/RecordPage"}}}}
        default: {$ref: "#/components/responses/Error"}
  /topics/{topic}/records/formats:
    parameters: [{$ref: "#/components/parameters/topic"}]
    get:
      operationId: getRecordFormats
      summary: The sources of schemas that this node has. Needs Read or Write on the topic.
      x-restricted: true
      responses:
        "200": {description: The sources, content: {application/json: {schema: {$ref: "#/components/schemas/RecordFormats"}}}}
        default: {$ref: "#/components/responses/Error"}
  /topics/{topic}/records/trim/preview:
    parameters: [{$ref: "#/components/parameters/topic"}]
    post:
      operationId: previewTrim
      summary: Compute new start offsets. Changes nothing.
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/TrimPoint"}}}}
      responses:
        "200": {description: The partitions that would lose records, content: {application/json: {schema: {$ref: "#/components/schemas/TrimPreview"}}}}
        default: {$ref: "#/components/responses/Error"}
  /topics/{topic}/records/trim:
    parameters: [{$ref: "#/components/parameters/topic"}]
    post:
      operationId: trimRecords
      summary: Delete the records before the given offsets.
      x-restricted: true
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Trim"}}}}
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Error"}
  /schemas:
    get:
      operationId: listSubjects
      summary: One page of the built-in schema registry's subjects that the user may read, by name.
      parameters:
        - {$ref: "#/components/parameters/from"}
        - {$ref: "#/components/parameters/limit"}
        - {name: search, in: query, description: A part of the subject. The case of ASCII letters is ignored., schema: {type: string}}
      responses:
        "200": {description: The subjects, content: {application/json: {schema: {$ref: "#/components/schemas/SubjectList"}}}}
        default: {$ref: "#/components/responses/Error"}
  /schema:
    get:
      operationId: getSubject
      summary: A subject's settings and versions. The status is 501 if the registry is off.
      parameters: [{$ref: "#/components/parameters/subject"}]
      responses:
        "200": {description: The subject, content: {application/json: {schema: {$ref: "#/components/schemas/Subject"}}}}
        default: {$ref: "#/components/responses/Error"}
  /schema/version:
    get:
      operationId: getSubjectVersion
      summary: One version of a subject, with its schema. It may be a soft-deleted one.
      parameters:
        - {$ref: "#/components/parameters/subject"}
        - {name: version, in: query, required: true, schema: {type: integer, minimum: 1}}
      responses:
        "200": {description: The version, content: {application/json: {schema: {$ref: "#/components/schemas/SubjectVersion"}}}}
        default: {$ref: "#/components/responses/Error"}
  /groups:
    get:
      operationId: listGroups
      summary: One page of the groups.
      parameters:
        - {$ref: "#/components/parameters/from"}
        - {$ref: "#/components/parameters/limit"}
        - {name: sort, in: query, description: "`lag` and `age`, that of the oldest unread record, put the largest first. Default: id.", schema: {enum: [id, lag, age]}}
        - {name: topic, in: query, description: Only groups with offsets or members on this topic. `members` and `lag` then count only this topic., schema: {type: string}}
        - {name: search, in: query, description: A part of the id. The case of ASCII letters is ignored., schema: {type: string}}
      responses:
        "200": {description: The groups, content: {application/json: {schema: {$ref: "#/components/schemas/GroupList"}}}}
        default: {$ref: "#/components/responses/Error"}
  /group:
    get:
      operationId: getGroup
      summary: A group's members, offsets and lag.
      parameters: [{$ref: "#/components/parameters/group"}]
      responses:
        "200": {description: The group, content: {application/json: {schema: {$ref: "#/components/schemas/Group"}}}}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: deleteGroup
      summary: Delete a group that has no members, with its offsets.
      x-restricted: true
      parameters: [{$ref: "#/components/parameters/group"}]
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Error"}
  /group/rebalances:
    get:
      operationId: getRebalances
      summary: The last rebalances that the group's present coordinator has seen, the oldest first.
      parameters: [{$ref: "#/components/parameters/group"}]
      responses:
        "200": {description: The rebalances, content: {application/json: {schema: {$ref: "#/components/schemas/RebalanceList"}}}}
        default: {$ref: "#/components/responses/Error"}
  /group/offsets/preview:
    post:
      operationId: previewOffsets
      summary: Compute new offsets for a group. Changes nothing.
      parameters: [{$ref: "#/components/parameters/group"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/OffsetReset"}}}}
      responses:
        "200": {description: The new offsets, content: {application/json: {schema: {$ref: "#/components/schemas/OffsetPreview"}}}}
        default: {$ref: "#/components/responses/Error"}
  /group/offsets:
    put:
      operationId: commitOffsets
      summary: Commit offsets for a group that has no members.
      x-restricted: true
      parameters: [{$ref: "#/components/parameters/group"}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/OffsetCommit"}}}}
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Error"}
  /transactions:
    get:
      operationId: listTransactions
      summary: The transactions that are open or being completed, the oldest first.
      responses:
        "200": {description: The transactions, content: {application/json: {schema: {$ref: "#/components/schemas/TransactionList"}}}}
        default: {$ref: "#/components/responses/Error"}
  /controller:
    get:
      operationId: getController
      summary: The status of the active controller, as its /controller page has it.
      responses:
        "200": {description: The status, content: {application/json: {schema: {$ref: "#/components/schemas/ControllerStatus"}}}}
        default: {$ref: "#/components/responses/Error"}
  /controller/history:
    get:
      operationId: getPartitionHistory
      summary: A partition's last transitions, the oldest first, as the active controller's /controller/partition page has them.
      parameters:
        - {name: topic, in: query, required: true, schema: {type: string}}
        - {name: partition, in: query, required: true, schema: {type: integer, minimum: 0}}
      responses:
        "200": {description: The history, content: {application/json: {schema: {$ref: "#/components/schemas/PartitionHistory"}}}}
        default: {$ref: "#/components/responses/Error"}
  /slow-replicas:
    get:
      operationId: listSlowReplicas
      summary: The followers that lag in topics with quorum acknowledgements, the worst first.
      responses:
        "200": {description: The replicas, content: {application/json: {schema: {$ref: "#/components/schemas/SlowReplicaList"}}}}
        default: {$ref: "#/components/responses/Error"}
  /reassignments:
    get:
      operationId: listReassignments
      summary: The running reassignments, with the bytes that are copied.
      responses:
        "200": {description: The reassignments, content: {application/json: {schema: {$ref: "#/components/schemas/ReassignmentList"}}}}
        default: {$ref: "#/components/responses/Error"}
    post:
      operationId: startReassignments
      summary: Check all moves, then start them. `warnings` names the partitions that the controller still refused; if it refused all, the call fails.
      x-restricted: true
      parameters:
        - {$ref: "#/components/parameters/yes"}
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/NewReassignments"}}}}
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Error"}
  /reassignments/plan:
    post:
      operationId: planReassignments
      summary: Plan moves, as `moldau reassign plan` does. Changes nothing.
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/PlanRequest"}}}}
      responses:
        "200": {description: The plan, content: {application/json: {schema: {$ref: "#/components/schemas/Plan"}}}}
        default: {$ref: "#/components/responses/Error"}
  /reassignments/cancel:
    post:
      operationId: cancelReassignments
      summary: Cancel running reassignments. `warnings` names the partitions that were refused; if all were, the call fails.
      x-restricted: true
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Cancellation"}}}}
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Error"}
  /reassignments/throttle:
    put:
      operationId: changeThrottle
      summary: Throttle all running reassignments to this many bytes per second.
      x-restricted: true
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [throttle], properties: {throttle: {type: integer, minimum: 1}}}}}}
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Error"}
    delete:
      operationId: removeThrottle
      summary: Remove the replication throttle. Refused while reassignments are running.
      x-restricted: true
      responses:
        "200": {$ref: "#/components/responses/Done"}
        default: {$ref: "#/components/responses/Error"}
components:
  securitySchemes:
    token: {type: http, scheme: bearer, description: "From POST /session, or without a login from `moldau console`. Valid on the node that issued it."}
  parameters:
    topic: {name: topic, in: path, required: true, schema: {type: string}}
    group: {name: id, in: query, required: true, description: The group id., schema: {type: string}}
    subject: {name: subject, in: query, required: true, description: A subject of the schema registry., schema: {type: string}}
    broker: {name: broker, in: path, required: true, schema: {type: integer, minimum: 0}}
    user: {name: name, in: query, required: true, description: The user's name., schema: {type: string}}
    "yes": {name: "yes", in: query, description: "Agrees to what the call would otherwise refuse with 409 and OPERATION_NOT_ATTEMPTED, such as deleting records.", schema: {type: boolean, default: false}}
    new: {name: new, in: query, description: "It is meant to be new. So it needs yes if it exists, or if its name probably matches no client.", schema: {type: boolean, default: false}}
    from: {name: from, in: query, description: How many to skip., schema: {type: integer, minimum: 0, default: 0}}
    limit: {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 500, default: 50}}
  responses:
    Done:
      description: The change is made.
      content: {application/json: {schema: {$ref: "#/components/schemas/Done"}}}
    Error:
      description: |
        400: the request is invalid. 401: log in. 403: an ACL or a rule of the console refuses it. 404: not found. 405: the path has no such method.
        409: the state of the cluster does not allow it. 413: the body is too large. 415: the body is not JSON.
        429: too many calls. 500: an unexpected error. 501: a node does not support it.
        503: the cluster did not respond, and a change may still take effect; or, with LISTENER_NOT_FOUND, the console has no usable listener.
      content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}
  schemas:
    Error:
      type: object
      required: [error, code]
      properties:
        error: {type: string, description: A sentence for people.}
        code: {type: string, description: "The name of a Kafka error code, such as TOPIC_AUTHORIZATION_FAILED."}
    Warnings: {type: array, items: {type: string}}
    Ids: {type: array, items: {type: integer}}
    Done:
      type: object
      required: [warnings]
      properties:
        warnings: {$ref: "#/components/schemas/Warnings"}

    Session:
      type: object
      required: [node_id, version, needs_login, user, restriction]
      properties:
        node_id: {type: integer, description: The node that serves the console.}
        version: {type: string}
        needs_login: {type: boolean, description: The console's listener uses SASL.}
        user: {type: [string, "null"], description: Null without a valid token.}
        restriction:
          type: [string, "null"]
          description: Why this client may not log in, if `needs_login`; otherwise why it may not use restricted operations.
    Credentials:
      type: object
      required: [username, password]
      properties:
        username: {type: string}
        password: {type: string}
    Token:
      type: object
      required: [token]
      properties:
        token: {type: string}

    Broker:
      type: object
      required: [id, host, port, rack, fenced]
      properties:
        id: {type: integer}
        host: {type: string}
        port: {type: integer}
        rack: {type: [string, "null"]}
        fenced: {type: boolean}
    Cluster:
      type: object
      required: [cluster_id, brokers, topics, partitions, hides_topics, quorum, warnings]
      properties:
        cluster_id: {type: string}
        brokers:
          description: All registered brokers, by id. The counts cover the topics that the user may describe.
          type: array
          items:
            allOf:
              - {$ref: "#/components/schemas/Broker"}
              - type: object
                required: [replicas, leaders, log_dirs]
                properties:
                  cordoned: {type: boolean, description: Only if it gets no new replicas.}
                  replicas: {type: integer}
                  leaders: {type: integer}
                  log_dirs:
                    description: Those that are online. Empty if the broker does not respond, or the user may not describe the cluster.
                    type: array
                    items:
                      type: object
                      required: [path, total_bytes, free_bytes]
                      properties:
                        path: {type: string}
                        total_bytes: {type: integer}
                        free_bytes: {type: integer}
        topics: {type: integer, description: Without internal topics.}
        partitions: {type: integer, description: With those of internal topics.}
        hides_topics: {type: boolean, description: The counts leave out topics that the user may not describe.}
        quorum: {oneOf: [{$ref: "#/components/schemas/Quorum"}, {type: "null"}]}
        warnings: {$ref: "#/components/schemas/Warnings"}
    Quorum:
      type: object
      required: [leader, epoch, high_watermark, members]
      properties:
        leader: {type: integer}
        epoch: {type: integer}
        high_watermark: {type: integer}
        members:
          type: array
          items:
            type: object
            required: [id, voter, lag, last_fetch_age_ms]
            properties:
              id: {type: integer}
              voter: {type: boolean}
              lag: {type: [integer, "null"], description: Records behind the leader.}
              last_fetch_age_ms: {type: [integer, "null"], description: By the leader's clock. Null if it has not fetched.}
    Health:
      type: object
      required: [healthy, controller, voters, brokers, partitions, reasons, affected_partitions]
      properties:
        healthy: {type: boolean}
        controller: {type: [integer, "null"]}
        voters: {type: [integer, "null"]}
        brokers: {type: [integer, "null"]}
        partitions: {type: [integer, "null"]}
        placeholders: {type: [integer, "null"], description: Placeholder replicas. They are a warning and leave `healthy` true.}
        reasons:
          type: array
          items:
            type: object
            required: [reason, message]
            properties:
              reason: {type: string}
              message: {type: string}
        affected_partitions:
          description: The worst 100.
          type: array
          items:
            type: object
            required: [topic, partition, reason, leader, replicas, isr, min_isr]
            properties:
              topic: {type: string}
              partition: {type: integer}
              reason: {type: string}
              leader: {type: [integer, "null"]}
              replicas: {$ref: "#/components/schemas/Ids"}
              isr: {$ref: "#/components/schemas/Ids"}
              min_isr: {type: integer}
    Traffic:
      type: object
      required: [brokers, warnings]
      properties:
        brokers:
          type: array
          items:
            type: object
            required: [id, started_ms, uptime_ms, records_in, bytes_in, bytes_out, produce_times]
            properties:
              id: {type: integer}
              started_ms: {type: integer, description: Changes when the counters restart.}
              uptime_ms: {type: integer}
              records_in: {type: integer}
              bytes_in: {type: integer}
              bytes_out: {type: integer, description: To consumers.}
              produce_times:
                description: A histogram of the total time of Produce requests, without its empty buckets, ascending.
                type: array
                items:
                  type: object
                  required: [up_to_us, count]
                  properties:
                    up_to_us: {type: integer}
                    count: {type: integer, description: In this bucket alone.}
        warnings: {$ref: "#/components/schemas/Warnings"}

    TrafficHistory:
      type: object
      required: [points, warnings]
      properties:
        points:
          type: array
          items:
            type: object
            required: [age_ms, records_in, bytes_in, bytes_out, p50_ms, p99_ms]
            properties:
              age_ms: {type: integer}
              records_in: {type: number}
              bytes_in: {type: number}
              bytes_out: {type: number}
              p50_ms: {type: [number, "null"]}
              p99_ms: {type: [number, "null"]}
        warnings: {$ref: "#/components/schemas/Warnings"}
    LagHistory:
      type: object
      required: [points]
      properties:
        points:
          type: array
          items:
            type: object
            required: [age_ms, lag]
            properties:
              age_ms: {type: integer}
              lag: {type: [number, "null"], description: "Accurate to 7 digits. Null if a leader did not respond."}
    BrokerVersion:
      type: object
      required: [version]
      properties:
        version: {type: [string, "null"]}
    DiskList:
      type: object
      required: [disks]
      properties:
        disks:
          type: array
          items:
            type: object
            required: [path, online, cordoned, replicas, log_bytes, total_bytes, free_bytes]
            properties:
              path: {type: string}
              online: {type: boolean}
              cordoned: {type: boolean}
              replicas: {type: [integer, "null"]}
              log_bytes: {type: [integer, "null"]}
              total_bytes: {type: [integer, "null"]}
              free_bytes: {type: [integer, "null"]}
    ClientList:
      type: object
      required: [total, clients]
      properties:
        total: {type: integer}
        clients:
          type: array
          items:
            type: object
            required: [client_id, user, host, listener, software, version, connections, age_ms, request_rate, bytes_in_rate, bytes_out_rate]
            properties:
              client_id: {type: string}
              user: {type: string}
              host: {type: string}
              listener: {type: string}
              software: {type: string}
              version: {type: string}
              connections: {type: integer}
              age_ms: {type: integer, description: "Of the oldest connection."}
              request_rate: {type: number}
              bytes_in_rate: {type: number}
              bytes_out_rate: {type: number}
    Decommission:
      type: object
      required: [step, to_move, moving, stopped_destination, voter]
      properties:
        step: {type: string, enum: [move, await_moves, await_stop, unregister, finished]}
        to_move: {type: integer, description: "Replicas whose move has not started."}
        moving: {type: integer}
        stopped_destination: {type: [integer, "null"], description: "A move waits for this broker."}
        voter: {type: boolean}
    DecommissionStep:
      type: object
      required: [step]
      properties:
        step: {type: string, enum: [move, unregister]}
        throttle: {type: integer, description: "For move, in bytes per second. It stays until it is removed."}
    UserList:
      type: object
      required: [users]
      properties:
        users:
          type: array
          items:
            type: object
            required: [name, credentials]
            properties:
              name: {type: string}
              credentials:
                type: array
                items:
                  type: object
                  required: [mechanism, iterations]
                  properties:
                    mechanism: {type: string}
                    iterations: {type: integer}
    Password:
      type: object
      required: [password]
      properties:
        password: {type: string}
        iterations: {type: integer, minimum: 4096, maximum: 16384, default: 4096}
    Access:
      type: object
      required: [principal, host, operation, resource_type, resource_name]
      properties:
        principal: {type: string, description: "As in User:alice."}
        host: {type: string, description: "An IP address. If it is empty, only ACLs for all hosts apply."}
        operation: {type: string, description: "Such as READ or DESCRIBE_CONFIGS."}
        resource_type: {type: string, description: "Such as TOPIC or TRANSACTIONAL_ID."}
        resource_name: {type: string, description: "That of the cluster is kafka-cluster."}
    Acl:
      type: object
      required: [principal, host, operation, resource_type, resource_name, pattern_type, permission]
      properties:
        principal: {type: string, description: "As in User:alice."}
        host: {type: string}
        operation: {type: string, description: "Such as READ or DESCRIBE_CONFIGS."}
        resource_type: {type: string, description: "Such as TOPIC or TRANSACTIONAL_ID."}
        resource_name: {type: string, description: "That of the cluster is kafka-cluster."}
        pattern_type: {type: string, description: "LITERAL or PREFIXED."}
        permission: {type: string, description: "ALLOW or DENY."}
    AclList:
      type: object
      required: [total, acls]
      properties:
        total: {type: integer}
        acls: {type: array, items: {$ref: "#/components/schemas/Acl"}}
    AclChanges:
      type: object
      required: [acls]
      properties:
        acls: {type: array, minItems: 1, maxItems: 1000, items: {$ref: "#/components/schemas/Acl"}}
    Decision:
      type: object
      required: [allowed, reason, acls, broker]
      properties:
        allowed: {type: boolean}
        reason: {type: string, enum: [super_user, allow_acl, deny_acl, no_allow_acl, no_acls]}
        acls: {type: array, description: Those that decide., items: {$ref: "#/components/schemas/Acl"}}
        broker: {type: integer}
    Quota:
      type: object
      required: [entity, values]
      properties:
        entity:
          type: object
          properties:
            user: {type: [string, "null"], description: "Null is the default."}
            client-id: {type: [string, "null"], description: "Null is the default."}
            ip: {type: [string, "null"], description: "Null is the default."}
        values: {type: object, additionalProperties: {type: [number, "null"]}}
    QuotaList:
      type: object
      required: [quotas]
      properties:
        quotas: {type: array, items: {$ref: "#/components/schemas/Quota"}}

    TopicList:
      type: object
      required: [topics, warnings]
      properties:
        topics:
          type: array
          items:
            type: object
            required: [name, internal, partitions, replication_factor, offline, under_replicated, placeholders, size_bytes]
            properties:
              name: {type: string}
              internal: {type: boolean}
              partitions: {type: integer}
              replication_factor: {type: integer, description: The smallest number of replicas that a partition has.}
              offline: {type: integer, description: Partitions without a leader.}
              under_replicated: {type: integer, description: "Partitions with a leader, and a replica on a broker that is not in the ISR."}
              placeholders: {type: integer, description: Placeholder replicas.}
              size_bytes: {type: [integer, "null"], description: "The size of one replica of each partition, summed. Null, without a warning, if the user may not describe the cluster."}
        warnings: {$ref: "#/components/schemas/Warnings"}
    NewTopic:
      type: object
      required: [name]
      properties:
        name: {type: string}
        partitions: {type: integer, description: "Default: num.partitions."}
        replication_factor: {type: integer, description: "Default: default.replication.factor."}
        configs: {type: object, additionalProperties: {type: string}}
    TopicSummary:
      type: object
      required: [name, id, internal, partitions, replication_factor, offline, under_replicated, placeholders, size_bytes, end_offsets, at_ms, warnings]
      properties:
        name: {type: string}
        id: {type: string}
        internal: {type: boolean}
        partitions: {type: integer}
        replication_factor: {type: integer}
        offline: {type: integer}
        under_replicated: {type: integer}
        placeholders: {type: integer}
        size_bytes: {type: [integer, "null"], description: "Of one copy, on the brokers' disks."}
        end_offsets: {type: [integer, "null"], description: The sum over all partitions. Subtract two responses to get a rate.}
        mirror:
          description: Only while a mirror keeps the topic read-only.
          type: object
          required: [name, state, lag]
          properties:
            name: {type: string}
            state: {type: string}
            lag: {type: [integer, "null"], description: Only with `size`.}
        at_ms: {type: integer, description: The node's time.}
        warnings: {$ref: "#/components/schemas/Warnings"}
    Topic:
      type: object
      required: [name, id, internal, partition_count, matching, brokers, partitions, warnings]
      properties:
        name: {type: string}
        id: {type: string}
        internal: {type: boolean}
        partition_count: {type: integer}
        matching: {type: integer, description: The partitions on all pages.}
        brokers: {type: array, items: {$ref: "#/components/schemas/Broker"}, description: "All registered brokers, by id."}
        partitions: {type: array, items: {$ref: "#/components/schemas/Partition"}}
        warnings: {$ref: "#/components/schemas/Warnings"}
    Partition:
      type: object
      required: [partition, leader, start_offset, end_offset, placeholders, replicas]
      properties:
        partition: {type: integer}
        leader: {type: [integer, "null"]}
        start_offset: {type: [integer, "null"]}
        end_offset: {type: [integer, "null"]}
        placeholders: {type: integer}
        tier:
          description: Only of a tiered partition, if its leader reports it and the user may describe the cluster.
          type: object
          required: [local_start_offset, local_bytes, remote_bytes, lag_bytes]
          properties:
            local_start_offset: {type: integer}
            local_bytes: {type: integer}
            remote_bytes: {type: integer}
            lag_bytes: {type: integer, description: Closed segments that are not uploaded.}
        replicas:
          description: In the order of preference, without placeholders.
          type: array
          items:
            type: object
            required: [broker, in_sync, offline, moving, lag]
            properties:
              broker: {type: integer}
              in_sync: {type: boolean}
              offline: {type: boolean}
              moving: {enum: [adding, removing, null], description: Null also if the user may not list reassignments.}
              lag: {type: [integer, "null"], description: Records behind the leader.}
    DeletedTopicList:
      type: object
      required: [topics, retention_ms, warnings]
      properties:
        topics:
          type: array
          items:
            type: object
            required: [name, topic_id, deleted_ms, expires_ms, partitions, missing_partitions, size_bytes]
            properties:
              name: {type: string}
              topic_id: {type: string}
              deleted_ms: {type: integer}
              expires_ms: {type: integer}
              partitions: {type: integer}
              missing_partitions: {type: integer, description: Those of which no running broker keeps a complete log.}
              size_bytes: {type: [integer, "null"]}
        retention_ms: {type: integer, description: For how long a topic that is deleted now is kept.}
        warnings: {$ref: "#/components/schemas/Warnings"}
    Undeletion:
      type: object
      required: [name, topic_id]
      properties:
        name: {type: string}
        topic_id: {type: string}
    PartitionCount:
      type: object
      required: [count]
      properties:
        count: {type: integer, description: The new total.}
    Permissions:
      type: object
      required: [denied]
      properties:
        denied:
          description: Other operations may be denied too. Without DESCRIBE, the rights on configurations are unknown.
          type: array
          items: {enum: [READ, WRITE, DELETE, ALTER, DESCRIBE, DESCRIBE_CONFIGS, ALTER_CONFIGS]}
    ConfigList:
      type: object
      required: [configs]
      properties:
        configs:
          type: array
          items:
            type: object
            required: [name, value, source, sensitive, read_only, removable, documentation, synonyms]
            properties:
              name: {type: string}
              value: {type: [string, "null"]}
              source: {type: string, description: "As Kafka's tools name it, such as DYNAMIC_TOPIC_CONFIG."}
              sensitive: {type: boolean}
              read_only: {type: boolean}
              read_only_reason:
                description: |
                  `restart`: only the broker's file can set the key. `cluster`, `broker`, `listener`: it can be set only at that level.
                  `unsupported`: Moldau accepts only its default. `feature`: the cluster needs a feature upgrade first.
                enum: [restart, cluster, broker, listener, unsupported, feature]
              removable: {type: boolean, description: "The value is set on this resource, and can be deleted."}
              documentation: {type: [string, "null"]}
              synonyms:
                description: Each place that gives the key a value, the one in effect first.
                type: array
                items:
                  type: object
                  required: [name, value, source]
                  properties:
                    name: {type: string}
                    value: {type: [string, "null"]}
                    source: {type: string}
    ConfigChanges:
      type: object
      required: [configs]
      properties:
        configs: {type: object, additionalProperties: {type: [string, "null"]}, description: Null deletes a key.}

    Data:
      description: Bytes, as `text` if they are UTF-8 and otherwise as `base64`. Null is Kafka's null.
      type: [object, "null"]
      properties:
        text: {type: string}
        base64: {type: string}
        size: {type: integer, description: In responses. The whole size in bytes.}
        truncated: {type: boolean, description: "In responses, if only the start is given."}
        decoded:
          description: In responses, for a key or a value that has a schema.
          type: object
          required: [json, format]
          properties:
            json: {type: string, description: "JSON text, so that 64-bit numbers survive any parser."}
            format: {enum: [avro, protobuf, json, internal, int32, int64, double]}
            schema_id: {type: integer}
            message: {type: string, description: The full name of a Protobuf message.}
            note: {type: string, description: What the JSON does not show exactly.}
            truncated: {type: boolean}
        decode_error: {type: string, description: In responses. Why the bytes could not be decoded.}
    JsonData:
      description: JSON that the node encodes. Without `subject` and `message`, the subject is TOPIC-key or TOPIC-value.
      type: object
      required: [json]
      properties:
        json: {type: string, description: JSON text.}
        subject: {type: string}
        version: {type: integer, minimum: 1, description: "Default: the latest."}
        message: {type: string, description: "A Protobuf message of the subject or, without a subject, of the node's .proto files."}
    RecordFormats:
      type: object
      required: [registry, messages, registered]
      properties:
        registered: {type: array, items: {enum: [key, value]}, description: The parts for which the registry has the topic's subject.}
        registry: {type: boolean}
        messages: {type: array, items: {type: string}, description: Of the node's .proto files.}
    TrimPoint:
      type: object
      required: [before]
      properties:
        before: {enum: [offset, time, end]}
        value: {type: integer, minimum: 0, description: The offset or the time.}
        partition: {type: integer, description: "Default: all."}
    TrimPreview:
      type: object
      required: [topic_id, offsets]
      properties:
        topic_id: {type: string}
        offsets:
          type: array
          items:
            type: object
            required: [partition, start_offset, offset, end_offset]
            properties:
              partition: {type: integer}
              start_offset: {type: integer}
              offset: {type: integer, description: The new start offset.}
              end_offset: {type: integer}
    Trim:
      type: object
      required: [topic_id, offsets]
      properties:
        topic_id: {type: string, description: From the preview. The call fails if the topic has another id now.}
        offsets: {type: array, items: {$ref: "#/components/schemas/Position"}}
    Header:
      type: object
      required: [key, value]
      properties:
        key: {type: string}
        value: {$ref: "#/components/schemas/Data"}
    Position:
      type: object
      required: [partition, offset]
      properties:
        partition: {type: integer}
        offset: {type: integer}
    NewRecord:
      type: object
      properties:
        partition: {type: integer, description: "Default: by the key, as Kafka's producer chooses."}
        key: {anyOf: [{$ref: "#/components/schemas/Data"}, {$ref: "#/components/schemas/JsonData"}]}
        value: {anyOf: [{$ref: "#/components/schemas/Data"}, {$ref: "#/components/schemas/JsonData"}]}
        headers: {type: array, items: {$ref: "#/components/schemas/Header"}}
    FieldCondition:
      description: A condition on a field of a JSON or decoded key or value. It does not hold if the field is missing.
      type: object
      required: [op, value]
      properties:
        part: {enum: [key, value], description: "Default: value."}
        path: {type: array, maxItems: 16, items: {type: string}, description: "Names of members and indexes of arrays. Default: the whole text."}
        op:
          description: |
            `~`: contains, ignoring the case of ASCII letters. If `value` is a number, the order is numeric and exact, also for a number
            in a string. Otherwise it is that of the bytes. A string equals only the same text.
          enum: ["=", "!=", "<", "<=", ">", ">=", "~"]
        value: {type: string, description: "A number, true, false, null, or a text without its quotes."}
    RecordQuery:
      type: object
      required: [start]
      properties:
        start:
          description: |
            `newest`: search backwards from the end. `before`: continue backwards, with the `older` of an earlier call as `positions`.
            `offset`: an offset outside a log is moved to its nearest end. `positions`: continue an earlier call; without `partition`,
            a partition that is not listed starts at its oldest record.
          enum: [newest, oldest, offset, time, positions, before]
        offset: {type: integer, minimum: 0}
        time: {type: integer, minimum: 0}
        positions: {type: array, items: {$ref: "#/components/schemas/Position"}}
        topic_id: {type: string, description: "From the call that returned `positions`. If the topic has another id now, reading starts at its oldest records, with a warning; `before` fails."}
        partition: {type: integer, description: "Default: all."}
        filter: {type: string, description: "Only records with this text in the key, the value or a header. Decoded text counts instead of its bytes. The case of letters is ignored, and so are the escapes of JSON strings."}
        until_offset: {type: integer, minimum: 0, description: Each partition ends before this offset.}
        until_time: {type: integer, minimum: 0, description: Each partition ends before its first record of this time or later.}
        where: {type: array, maxItems: 8, items: {$ref: "#/components/schemas/FieldCondition"}, description: Only records for which all of these hold.}
        read_committed: {type: boolean, description: "Default: true."}
        limit: {type: integer, minimum: 1, maximum: 500, description: "Default: 50."}
        whole: {type: boolean, description: "Return up to 4 MiB of each key and value, instead of 64 KiB."}
        key_message: {type: string, description: Decode the keys as this message of the node's .proto files.}
        value_message: {type: string, description: Decode the values as this message.}
        key_format: {type: string, description: "In place of a message: auto, schema, bytes, int32, int64 or double."}
        value_format: {type: string, description: The same for the values.}
    Record:
      type: object
      required: [partition, offset, timestamp, key, value, headers]
      properties:
        partition: {type: integer}
        offset: {type: integer}
        timestamp: {type: integer}
        timestamp_text: {type: string, description: The digits of a timestamp that a double cannot hold.}
        key: {$ref: "#/components/schemas/Data"}
        value: {$ref: "#/components/schemas/Data"}
        headers: {type: array, items: {$ref: "#/components/schemas/Header"}}
        headers_truncated: {type: boolean, description: "If headers are left out, or a name is cut."}
    RecordPage:
      type: object
      required: [topic_id, records, positions, remaining, older, scanned, warnings]
      properties:
        topic_id: {type: string, description: Changes when the topic is deleted and created again.}
        records: {type: array, items: {$ref: "#/components/schemas/Record"}, description: "Merged by time, the oldest first. Each partition keeps its order."}
        positions: {type: array, items: {$ref: "#/components/schemas/Position"}, description: "Where the next call continues without gaps or repeats. A negative offset stands for a start that could not be looked up yet; pass it back unchanged. Empty for the start `before`."}
        remaining: {type: integer, description: Offsets between `positions` and the ends of the logs.}
        older: {type: array, items: {$ref: "#/components/schemas/Position"}, description: "Where `before` continues, for the partitions that may have older records. Empty for the start `positions`."}
        scanned: {type: integer, description: Records that were read.}
        warnings: {$ref: "#/components/schemas/Warnings"}

    UnreadAge:
      type: [integer, "null"]
      description: The age of the oldest unread record by its timestamp, or 0 if there is none. Null if it is unknown, as on Apache Kafka.
    SchemaType: {enum: [AVRO, PROTOBUF, JSON]}
    SubjectList:
      type: object
      required: [enabled, total, subjects]
      properties:
        enabled: {type: boolean, description: "Whether the registry is on. If not, the list is empty."}
        total: {type: integer, description: The subjects on all pages.}
        subjects:
          type: array
          items:
            type: object
            required: [subject, type, version, id]
            properties:
              subject: {type: string}
              type: {$ref: "#/components/schemas/SchemaType"}
              version: {type: integer, description: The latest.}
              id: {type: integer, description: Of that version's schema.}
    Subject:
      type: object
      required: [subject, compatibility, mode, versions]
      properties:
        subject: {type: string}
        compatibility:
          description: The subject's own level, or else the registry's.
          enum: [NONE, BACKWARD, BACKWARD_TRANSITIVE, FORWARD, FORWARD_TRANSITIVE, FULL, FULL_TRANSITIVE]
        mode: {type: string, description: "Such as READWRITE, READONLY or IMPORT."}
        versions:
          type: array
          description: The oldest first.
          items:
            type: object
            required: [version, id, deleted]
            properties:
              version: {type: integer}
              id: {type: integer}
              deleted: {type: boolean, description: Whether it is soft-deleted.}
    SubjectVersion:
      type: object
      required: [subject, version, id, type, deleted, schema, references]
      properties:
        subject: {type: string}
        version: {type: integer}
        id: {type: integer}
        type: {$ref: "#/components/schemas/SchemaType"}
        deleted: {type: boolean}
        schema: {type: string, description: "Indented JSON, or the source code of Protobuf."}
        references:
          type: array
          items:
            type: object
            required: [name, subject, version]
            properties:
              name: {type: string, description: What the schema calls it.}
              subject: {type: string}
              version: {type: integer}
    GroupList:
      type: object
      required: [matching, groups, warnings]
      properties:
        matching: {type: integer, description: The groups on all pages.}
        groups:
          type: array
          items:
            type: object
            required: [id, type, state, coordinator, members, lag, oldest_unread_age_ms]
            properties:
              id: {type: string}
              type: {type: string}
              state: {type: string}
              coordinator: {type: integer}
              members: {type: [integer, "null"]}
              lag: {type: [integer, "null"]}
              oldest_unread_age_ms: {$ref: "#/components/schemas/UnreadAge"}
        warnings: {$ref: "#/components/schemas/Warnings"}
    Assignment:
      type: array
      items:
        type: object
        required: [topic, partitions]
        properties:
          topic: {type: string}
          partitions: {$ref: "#/components/schemas/Ids"}
    Group:
      type: object
      required: [id, type, state, assignor, coordinator, members, offsets, lag, oldest_unread_age_ms, warnings]
      properties:
        id: {type: string}
        type: {type: string}
        state: {type: string}
        assignor: {type: string}
        coordinator: {type: integer}
        members:
          type: array
          items:
            type: object
            required: [id, instance_id, client_id, host, assignment]
            properties:
              id: {type: string}
              instance_id: {type: [string, "null"]}
              client_id: {type: string}
              host: {type: string}
              user: {type: string, description: "Its principal, if the coordinator knows it."}
              assignment: {$ref: "#/components/schemas/Assignment"}
              tasks:
                description: Only in a streams group. A task is named SUBTOPOLOGY_PARTITION.
                type: object
                required: [process, active, standby, warmup]
                properties:
                  process: {type: string}
                  active: {type: array, items: {type: string}}
                  standby: {type: array, items: {type: string}}
                  warmup: {type: array, items: {type: string}}
        offsets:
          description: The partitions that the group is to read, or in which it has an offset. In a share group, `committed` is the start offset and `member` is null.
          type: array
          items:
            type: object
            required: [topic, partition, committed, end_offset, lag, oldest_unread_age_ms, member]
            properties:
              topic: {type: string}
              partition: {type: integer}
              committed: {type: [integer, "null"]}
              end_offset: {type: [integer, "null"]}
              lag: {type: [integer, "null"]}
              oldest_unread_age_ms: {$ref: "#/components/schemas/UnreadAge"}
              member: {type: [integer, "null"], description: An index into `members`.}
              position: {enum: [before_start, beyond_end], description: Only if the offset is outside the log.}
              missed: {type: integer, description: Offsets that were deleted before the group read them.}
        lag: {type: [integer, "null"], description: The sum of the known lags. Null instead of 0 if one is unknown.}
        oldest_unread_age_ms: {$ref: "#/components/schemas/UnreadAge"}
        warnings: {$ref: "#/components/schemas/Warnings"}
    RebalanceList:
      type: object
      required: [rebalances]
      properties:
        rebalances:
          type: array
          items:
            type: object
            required: [at_ms, epoch, reason]
            properties:
              at_ms: {type: integer}
              epoch: {type: integer, description: The generation or group epoch that it leads to.}
              reason: {type: string}
    OffsetReset:
      type: object
      required: [to]
      properties:
        to: {enum: [earliest, latest, offset, time, shift]}
        value: {type: integer, description: "The offset, the time, or how many offsets to shift by."}
        topic: {type: string, description: "Default: the partitions for which the group has committed."}
        partition: {type: integer, description: "Of `topic`. Default: all."}
    OffsetPreview:
      type: object
      required: [offsets]
      properties:
        loss: {type: string, description: Says how many unread records a reset by time skips.}
        offsets:
          type: array
          items:
            type: object
            required: [topic, topic_id, partition, committed, offset, end_offset]
            properties:
              topic: {type: string}
              topic_id: {type: string}
              partition: {type: integer}
              committed: {type: [integer, "null"]}
              offset: {type: integer}
              end_offset: {type: integer}
    OffsetCommit:
      type: object
      required: [offsets]
      properties:
        offsets:
          type: array
          items:
            type: object
            required: [topic, partition, offset]
            properties:
              topic: {type: string}
              topic_id: {type: string, description: "From the preview. If the topic has another id now, nothing is committed."}
              partition: {type: integer}
              offset: {type: integer, minimum: 0}
    TransactionList:
      type: object
      required: [total, transactions, warnings]
      properties:
        total: {type: integer}
        transactions:
          description: At most 500.
          type: array
          items:
            type: object
            required: [id, state, coordinator, producer_id, producer_epoch, started_ms, open_ms, timeout_ms, partitions]
            properties:
              id: {type: string}
              state: {type: string}
              coordinator: {type: integer}
              producer_id: {type: integer}
              producer_epoch: {type: integer}
              started_ms: {type: [integer, "null"]}
              open_ms: {type: [integer, "null"]}
              timeout_ms: {type: integer}
              partitions: {$ref: "#/components/schemas/Assignment"}
        warnings: {$ref: "#/components/schemas/Warnings"}

    Counts: {type: object, additionalProperties: {type: integer}}
    Operation:
      type: object
      required: [operation, running_ms, step, eta_ms, waits_for]
      properties:
        operation: {type: string}
        reason: {type: string, description: Why automatic healing moves the partition.}
        topic: {type: string}
        partition: {type: integer}
        broker: {type: integer}
        leads: {type: integer}
        replicas: {$ref: "#/components/schemas/Ids"}
        isr: {$ref: "#/components/schemas/Ids"}
        adding: {$ref: "#/components/schemas/Ids"}
        removing: {$ref: "#/components/schemas/Ids"}
        running_ms: {type: [integer, "null"]}
        step: {type: string}
        progress:
          type: object
          required: [unit, done, of]
          properties:
            unit: {type: string}
            done: {type: integer}
            of: {type: [integer, "null"]}
        eta_ms: {type: [integer, "null"]}
        waits_for: {type: array, items: {type: string}}
    ControllerStatus:
      type: object
      required: [node_id, epoch, active_ms, log_end_offset, committed_end_offset, brokers, partitions, replicas, running, vacancies,
                 operations, refused_transitions, detected_crashes]
      properties:
        active: {type: boolean}
        node_id: {type: integer}
        leader: {type: integer}
        epoch: {type: integer}
        active_ms: {type: integer}
        log_end_offset: {type: integer}
        committed_end_offset: {type: integer}
        brokers: {$ref: "#/components/schemas/Counts"}
        partitions: {$ref: "#/components/schemas/Counts"}
        replicas: {$ref: "#/components/schemas/Counts"}
        running: {$ref: "#/components/schemas/Counts"}
        vacancies: {$ref: "#/components/schemas/Counts"}
        operations: {type: array, items: {$ref: "#/components/schemas/Operation"}}
        healing:
          type: object
          required: [state, waits_for, moves, completed, cancelled, lost_replicas]
          properties:
            state: {enum: ["off", idle, waiting, moving, paused]}
            waits_for: {type: array, items: {type: string}}
            moves: {type: integer}
            completed: {type: integer}
            cancelled: {type: integer}
            lost_replicas: {type: integer}
        refused_transitions:
          type: object
          required: [count, last]
          properties:
            count: {type: integer}
            last: {type: array, items: {type: string}}
        fenced_brokers:
          type: array
          items:
            type: object
            required: [broker, cause, for_ms]
            properties:
              broker: {type: integer}
              cause: {enum: [crash, no_heartbeat, shutdown, own_request, starting, unknown]}
              for_ms: {type: [integer, "null"], description: Null if an earlier controller fenced the broker.}
        demoted_brokers: {type: array, items: {type: integer}}
        degraded_brokers:
          type: array
          items:
            type: object
            required: [broker, cause, for_ms]
            properties:
              broker: {type: integer}
              cause: {type: string}
              for_ms: {type: integer}
        detected_crashes:
          type: object
          required: [count, last]
          properties:
            count: {type: integer}
            last:
              type: array
              items:
                type: object
                required: [broker, at_ms, evidence]
                properties:
                  broker: {type: integer}
                  at_ms: {type: integer}
                  evidence: {type: string}
    PartitionShape:
      type: object
      required: [leader, leader_epoch, replicas, isr]
      properties:
        leader: {type: integer, description: -1 if there is none.}
        leader_epoch: {type: integer}
        replicas: {$ref: "#/components/schemas/Ids", description: A negative id is a placeholder.}
        isr: {$ref: "#/components/schemas/Ids"}
        adding: {$ref: "#/components/schemas/Ids"}
        removing: {$ref: "#/components/schemas/Ids"}
    Transition:
      type: object
      required: [offset, committed, at_ms, cause, topic_id, states]
      properties:
        offset: {type: integer}
        committed: {type: boolean}
        at_ms: {type: integer}
        cause: {type: string}
        broker: {type: integer}
        crashed: {type: boolean}
        topic_id: {type: string}
        states: {type: array, items: {type: string}}
        before: {$ref: "#/components/schemas/PartitionShape"}
        after: {$ref: "#/components/schemas/PartitionShape"}
        replica_transitions:
          description: Absent if the controller runs an older release.
          type: array
          items:
            type: object
            required: [broker, states]
            properties:
              broker: {type: integer}
              states:
                description: The state before, and each one that followed. Those of a deletion appear as its broker reaches them.
                type: array
                items: {type: string}
        reassignment_steps:
          type: array
          items:
            type: object
            required: [step, action, replicas, leader, isr]
            properties:
              step: {type: [integer, "null"], description: From 1 to 12. Null for the initial state and for a cancellation.}
              action: {type: string}
              replicas: {$ref: "#/components/schemas/Ids"}
              leader: {type: integer}
              isr: {$ref: "#/components/schemas/Ids"}
        record: {type: string}
        record_version: {type: integer}
        data: {type: object, additionalProperties: true}
    PartitionHistory:
      type: object
      required: [topic, partition, state, transitions]
      properties:
        topic: {type: string}
        partition: {type: integer}
        state: {type: string}
        now: {$ref: "#/components/schemas/PartitionShape"}
        replicas:
          type: array
          items:
            type: object
            required: [broker, state]
            properties:
              broker: {type: integer}
              state: {type: string}
        election:
          description: What an unclean election would do. Only while the partition has no leader.
          type: object
          required: [winner, replicas]
          properties:
            winner: {type: integer, description: It is -1 if no replica can be elected.}
            replicas:
              type: array
              items:
                type: object
                required: [broker, can_lead]
                properties:
                  broker: {type: integer}
                  can_lead: {type: boolean}
                  log_end_offset: {type: integer}
                  last_epoch: {type: integer}
                  lost_offsets: {type: integer}
                  lost_committed_offsets: {type: integer}
        transitions: {type: array, items: {$ref: "#/components/schemas/Transition"}}
    SlowReplicaList:
      type: object
      required: [topics, partitions, total, replicas, warnings]
      properties:
        topics: {type: integer, description: Topics with quorum.required.acks.}
        partitions: {type: integer, description: Their partitions.}
        total: {type: integer}
        replicas:
          description: At most 100.
          type: array
          items:
            type: object
            required: [topic, partition, broker, required_acks, in_sync, lag]
            properties:
              topic: {type: string}
              partition: {type: integer}
              broker: {type: integer}
              required_acks: {type: integer}
              in_sync: {type: boolean}
              lag: {type: [integer, "null"], description: Records behind the leader. Null if the broker is down or did not respond.}
        warnings: {$ref: "#/components/schemas/Warnings"}

    ReassignmentList:
      type: object
      required: [total, reassignments, throttle, warnings]
      properties:
        total: {type: integer}
        reassignments:
          description: The first 500, by topic and partition.
          type: array
          items:
            type: object
            required: [topic, partition, replicas, adding, removing, isr, copied_bytes, total_bytes, throttled]
            properties:
              throttled: {type: [boolean, "null"], description: Whether the brokers' throttle applies to this move.}
              topic: {type: string}
              partition: {type: integer}
              replicas: {$ref: "#/components/schemas/Ids"}
              adding: {$ref: "#/components/schemas/Ids"}
              removing: {$ref: "#/components/schemas/Ids"}
              isr: {$ref: "#/components/schemas/Ids"}
              copied_bytes: {type: [integer, "null"]}
              total_bytes: {type: [integer, "null"]}
        throttle: {type: [integer, "null"], description: The lowest replication throttle of a broker in bytes per second. Null if none is set or visible.}
        warnings: {$ref: "#/components/schemas/Warnings"}
    PlanRequest:
      type: object
      properties:
        topics: {type: array, items: {type: string}, description: "Default: all."}
        brokers: {$ref: "#/components/schemas/Ids", description: "The brokers that may have replicas afterwards. Default: all that are not fenced."}
        replication_factor: {type: integer, description: "Default: unchanged."}
        balance: {type: boolean, description: "Also even out replicas and preferred leaders. Default: false."}
    Plan:
      type: object
      required: [moves, warnings]
      properties:
        moves:
          type: array
          items:
            type: object
            required: [topic, partition, current, replicas]
            properties:
              topic: {type: string}
              partition: {type: integer}
              current: {$ref: "#/components/schemas/Ids"}
              replicas: {$ref: "#/components/schemas/Ids"}
        warnings: {$ref: "#/components/schemas/Warnings"}
    NewReassignments:
      type: object
      required: [moves]
      properties:
        moves:
          type: array
          items:
            type: object
            required: [topic, partition, replicas]
            properties:
              topic: {type: string}
              partition: {type: integer}
              replicas: {$ref: "#/components/schemas/Ids"}
        throttle: {type: integer, minimum: 1, description: Bytes per second for each broker and direction. It stays until it is removed.}
    Cancellation:
      type: object
      required: [partitions]
      properties:
        partitions:
          type: array
          items:
            type: object
            required: [topic, partition]
            properties:
              topic: {type: string}
              partition: {type: integer}
