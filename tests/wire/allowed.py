"""The differences from Apache Kafka that are meant, by the API whose request has them: a pattern of the difference, and the
reason. One that nothing needs any more is a failure of the case."""
UNSAID = "Kafka fails (UNKNOWN_SERVER_ERROR); ours says INVALID_REQUEST or INVALID_RECORD"
SILENT = "Kafka fails and never answers"
OFFSETS = "docs/reference/differences.md: ours refuses offsets that fall or have gaps"
ACKNOWLEDGEMENTS = [
    (r"(topics|partitions) = doubled: \S+ is 42, Kafka's 0", "docs/reference/differences.md: the entries are joined, and so overlap"),
    (r"first_offset = -1: \S+ is 42, Kafka's 0", "Kafka refuses only the other negative offsets"),
]

ALLOWED = {
    "Produce": [
        (r"records = None: .*Kafka's \"none in time\"", SILENT),
        (r"an endless varint: .*Kafka's -1", UNSAID),
        (r"(deltas that fall|a negative delta): ", OFFSETS),
        (r"epoch 0 sequence (7|2147483647)\b", "docs/internals/producer-order.md: an unknown producer retries a first batch above 0"),
    ],
    "Fetch": [
        (r"max_bytes = -\d+: ", "Kafka fails at a negative limit; ours gives the first batch, as for 0"),
        (r"isolation_level = -?\d+: \S*error_code is 42, Kafka's -1", UNSAID),
        (r"replica_id = \d+: .takes_synced_offsets is true", "Moldau's tagged field for followers, which Kafka ignores"),
        (r"session_id = (-2147483648|2147483647): ", "Kafka fails at session ids outside the range that it gives"),
        (r"a new session: topics\[0\].topic_id = id 0: ", "Kafka fails at a session with the zero id; ours says UNKNOWN_TOPIC_ID"),
        (r"a new session: topics\[0\].topic = 'nnn.*session_id is 0", "docs/reference/differences.md: ours keeps no session with an overlong name"),
    ],
    "ShareFetch": [
        *ACKNOWLEDGEMENTS,
        (r"max_bytes = -\d+: \S+ is 0, Kafka's -1", "Kafka fails at a negative limit; Moldau acquires nothing, as for 0"),
        (r"batch_size = (0|-\d+): \S+acquired_records has 1 rows", "Kafka adds a range that ends before it begins"),
        (r"share_acquire_mode = -?\d+: .error_code is 42, Kafka's -1", UNSAID),
    ],
    "ShareAcknowledge": [
        *ACKNOWLEDGEMENTS,
        (r"acknowledgement_batches = empty: .responses has 1 rows", "docs/reference/differences.md: each partition has a result"),
    ],
    "JoinGroup": [
        (r"protocols = doubled: ", "Kafka's coordinator fails at a protocol that is named twice, and leaves the group rebalancing"),
    ],
    "AddPartitionsToTxn": [
        (r"transactions = empty: .*Kafka's \"none in time\"", SILENT),
        (r"^verify, .*(= doubled|partitions = empty|partitions\[0\] = 1): \S+ has \d rows",
         "docs/reference/differences.md: a verification has a result for each entry of the request"),
    ],
    "WriteTxnMarkers": [
        (r"producer_(id|epoch) = -(?!1:)\d+: ", "docs/reference/differences.md: a marker needs a producer id and an epoch"),
        (r"(topics|partition_indexes) = doubled: .*Kafka's \"none in time\"", SILENT),
        (r"transaction_version = -1: ", "Kafka throws at its own value for an unknown version; Moldau treats it like any version below 2"),
    ],
    "AlterConfigs": [
        (r"resources = doubled: .*Kafka's \"none in time\"", SILENT),
    ],
    "DescribeTopicPartitions": [
        (r"partition_index = 2147483647: \.(topics|next_cursor)", "Kafka's sum of cursor and limit overflows"),
    ],
    "DescribeConfigs": [
        (r"include_documentation = True: .*\.documentation is (?!null)", "docs/reference/differences.md: Moldau has its own descriptions"),
    ],
}

# On the controllers' listener.
OF_CONTROLLERS = {
    "FetchSnapshot": [
        (r"\.error_code is 0, Kafka's -1$", "Kafka fails at each error of a partition: its answer has null for records; ours tells the error"),
        (r"\.topics has 1 rows, Kafka's 0", "likewise"),
        (r"\.node_endpoints is .*, Kafka leaves it out", "likewise"),
    ],
    "IncrementalAlterConfigs": [
        (r"value = None: ", "Kafka's controllers take a null value as a removal, its brokers refuse it; ours refuse it"),
        (r"configs = doubled: ", "a key twice: Kafka's controllers take the last, its brokers refuse it; ours refuse it"),
        (r"resources = doubled: ", "Kafka's controllers answer once, its brokers for each; ours always for each"),
        (r"resource_type = ", "Kafka's controllers say UNSUPPORTED_VERSION, its brokers INVALID_REQUEST; ours always that"),
    ],
}

# On brokers with an authorizer and a key for delegation tokens.
OF_SECURED_BROKERS = {
    "CreateDelegationToken": [
        (r"owner_principal_type = None: ", "Kafka throws at an owner without a type; Moldau returns INVALID_PRINCIPAL_TYPE"),
    ],
}

OF_COORDINATORS = ALLOWED | {
    "StreamsGroupHeartbeat": [
        (r"^after .*_topics\[\S+\]\.partitions is 2, Kafka's 0", "Kafka shows the derived counts only after a group's second change"),
        (r"(topology\.|client_tags = doubled).*error_code is (42|130), Kafka's -1", "Kafka throws; Moldau names the mistake"),
        (r"a member: active_tasks = doubled: ", "Kafka throws at a subtopology that is listed twice; Moldau merges the lists"),
        (r"^the second member: topology\..*error_code is 130, Kafka's 42", "Moldau validates a topology before it compares it with the group's"),
        (r"active_tasks\S* = .*: \.\w+_tasks is \[.*Kafka's null", "docs/reference/differences.md: a member that reports other tasks gets its own again"),
        (r"^a (static )?member: .*: \.\w+_tasks is \[.*Kafka's null", "docs/reference/differences.md: a new epoch comes with the tasks"),
    ],
    "StreamsGroupTopologyDescriptionUpdate": [
        (r"error_code is (0|25|42|69), Kafka's 35|error_message is null", "docs/reference/differences.md: descriptions need no plugin"),
    ],
    "InitProducerId": [
        (r"init, ongoing: producer_epoch = (-32768|-2|0|2|32767): ", "docs/reference/differences.md: another epoch aborts no open transaction"),
    ],
}

REPEATED = "docs/reference/differences.md: Kafka merges repeated entries"
OF_SHARE_GROUPS = {
    "ShareGroupHeartbeat": [
        (r"member_epoch = 2: \.assignment is .*Kafka's null", "docs/reference/differences.md: the previous epoch gets the assignment again"),
    ],
    "DescribeShareGroupOffsets": [
        (r"^a right one: \S+(group_id = ''|partitions = empty|partitions\[0\] = -\d+): ", "Kafka fails (UNKNOWN_SERVER_ERROR); ours has no offset"),
        (r"('sweep-unshared'|partitions\[0\] = 2\d*): .*Kafka's \"none in time\"", "Kafka keeps retrying a partition that does not exist"),
        (r"(= doubled|partitions\[0\] = 1): \.groups\[0\]\S+ has \d rows", REPEATED),
    ],
    "DeleteShareGroupOffsets": [
        (r"topics = doubled: \.responses has 2 rows", REPEATED),
    ],
    "AlterShareGroupOffsets": [
        (r"topics = doubled: \.responses has 2 rows", REPEATED),
        (r"(partition_index = -\d+|start_offset = -2): ", "docs/reference/differences.md: a reset needs a partition and an offset that can exist"),
        (r"\.topics\[0\]\.partitions has 2 rows, Kafka's 1: ", "docs/reference/differences.md: a first reset initializes the whole topic"),
    ],
}

OF_TELEMETRY = {
    "PushTelemetry": [
        (r"compressed: .*error_code is 118, Kafka's 87", "docs/reference/differences.md: a push that is too large when unpacked"),
    ],
}
