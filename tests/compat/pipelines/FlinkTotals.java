package pipelines;

import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.OpenContext;
import org.apache.flink.api.common.functions.RichMapFunction;
import org.apache.flink.api.common.serialization.SerializationSchema;
import org.apache.flink.api.common.state.ValueState;
import org.apache.flink.api.common.state.ValueStateDescriptor;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.java.tuple.Tuple3;
import org.apache.flink.avro.shaded.org.apache.avro.Schema;
import org.apache.flink.avro.shaded.org.apache.avro.SchemaBuilder;
import org.apache.flink.avro.shaded.org.apache.avro.generic.GenericRecord;
import org.apache.flink.avro.shaded.org.apache.avro.generic.GenericRecordBuilder;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.sink.TransactionNamingStrategy;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.formats.avro.registry.confluent.ConfluentRegistryAvroDeserializationSchema;
import org.apache.flink.formats.avro.registry.confluent.ConfluentRegistryAvroSerializationSchema;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/**
 * For each record of `payments`, writes the account's running total to `totals`, exactly once. Both topics hold Avro.
 * Arguments: BOOTSTRAP REGISTRY_URLS NAMING_STRATEGY RECORDS_PER_SCHEMA [FLINK_KEY=VALUE...]
 */
public class FlinkTotals {
    /** A row is an account, an amount and a total. This fills in the total. */
    static class Sum extends RichMapFunction<Tuple3<String, Long, Long>, Tuple3<String, Long, Long>> {
        private transient ValueState<Long> total;

        @Override
        public void open(OpenContext context) {
            total = getRuntimeContext().getState(new ValueStateDescriptor<>("total", Types.LONG));
        }

        @Override
        public Tuple3<String, Long, Long> map(Tuple3<String, Long, Long> payment) throws Exception {
            total.update(payment.f1 + (total.value() == null ? 0 : total.value()));
            return Tuple3.of(payment.f0, payment.f1, total.value());
        }
    }

    /** The amounts count upwards, and choose the schema. So Confluent's client registers new schemas during the whole run. */
    static class Writer implements SerializationSchema<Tuple3<String, Long, Long>> {
        private final String registry;
        private final int recordsPerSchema;
        private final Map<Schema, SerializationSchema<GenericRecord>> serializers = new HashMap<>();

        Writer(String registry, int recordsPerSchema) {
            this.registry = registry;
            this.recordsPerSchema = recordsPerSchema;
        }

        @Override
        public byte[] serialize(Tuple3<String, Long, Long> row) {
            Schema schema = SchemaBuilder.record("Total").fields().requiredLong("amount").requiredLong("total")
                .optionalString("note" + row.f1 / recordsPerSchema).endRecord();
            return serializers.computeIfAbsent(schema, s -> ConfluentRegistryAvroSerializationSchema.forGeneric("totals-value", s, registry))
                .serialize(new GenericRecordBuilder(schema).set("amount", row.f1).set("total", row.f2).build());
        }
    }

    public static void main(String[] arguments) throws Exception {
        String bootstrap = arguments[0], registry = arguments[1];
        Configuration configuration = new Configuration();
        for (int i = 4; i < arguments.length; i++) {
            String[] pair = arguments[i].split("=", 2);
            configuration.setString(pair[0], pair[1]);
        }
        Schema payment = SchemaBuilder.record("Payment").fields().requiredString("account").requiredLong("amount").endRecord();
        var source = KafkaSource.<GenericRecord>builder().setBootstrapServers(bootstrap).setTopics("payments").setGroupId("flink")
            .setValueOnlyDeserializer(ConfluentRegistryAvroDeserializationSchema.forGeneric(payment, registry)).build();
        var sink = KafkaSink.<Tuple3<String, Long, Long>>builder().setBootstrapServers(bootstrap)
            .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE).setTransactionalIdPrefix("totals")
            .setTransactionNamingStrategy(TransactionNamingStrategy.valueOf(arguments[2]))
            .setProperty("transaction.timeout.ms", "900000")  // Flink's default of an hour exceeds transaction.max.timeout.ms
            .setRecordSerializer(KafkaRecordSerializationSchema.<Tuple3<String, Long, Long>>builder().setTopic("totals")
                .setKeySerializationSchema(row -> row.f0.getBytes(StandardCharsets.UTF_8))
                .setValueSerializationSchema(new Writer(registry, Integer.parseInt(arguments[3]))).build())
            .build();

        var environment = StreamExecutionEnvironment.getExecutionEnvironment(configuration);
        environment.fromSource(source, WatermarkStrategy.noWatermarks(), "payments").uid("payments")
            .map(record -> Tuple3.of(record.get("account").toString(), (Long) record.get("amount"), 0L))
            .returns(Types.TUPLE(Types.STRING, Types.LONG, Types.LONG))
            .keyBy(row -> row.f0, Types.STRING).map(new Sum()).uid("sum")
            .sinkTo(sink).uid("totals");
        environment.execute();
    }
}
