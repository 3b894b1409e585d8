// StreamsCount BOOTSTRAP SOURCE TARGET STATE_FOLDER [KEY=VALUE...]: Kafka Streams with exactly_once_v2. For each record it writes "KEY COUNT",
// with the number of records that have had this key. It runs until it is killed.
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.Stores;

public class StreamsCount {
  public static void main(String[] args) throws Exception {
    var properties = new Properties();
    properties.putAll(Map.of("bootstrap.servers", args[0], "application.id", "count", "state.dir", args[3],
        "processing.guarantee", "exactly_once_v2", "replication.factor", 3, "statestore.cache.max.bytes", 0,
        "default.key.serde", Serdes.StringSerde.class, "default.value.serde", Serdes.StringSerde.class));
    for (int i = 4; i < args.length; i++) {
      var setting = args[i].split("=", 2);
      properties.put(setting[0], setting[1]);
    }
    var builder = new StreamsBuilder();
    builder.<String, String>stream(args[1])
        .groupBy((key, value) -> value)
        .count(Materialized.as(Stores.inMemoryKeyValueStore("counts")))
        .toStream()
        .mapValues((key, count) -> key + " " + count)
        .to(args[2]);
    var streams = new KafkaStreams(builder.build(), properties);
    streams.setUncaughtExceptionHandler(error -> {
      error.printStackTrace();
      return StreamThreadExceptionResponse.REPLACE_THREAD;
    });
    streams.start();
    Thread.currentThread().join();
  }
}
