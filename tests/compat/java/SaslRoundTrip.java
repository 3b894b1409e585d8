// SaslRoundTrip ADDRESS FILE...: with the client properties of each file, writes until the producer has re-authenticated,
// and reads the records back.
import java.io.FileReader;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.IntegerDeserializer;
import org.apache.kafka.common.serialization.IntegerSerializer;

public class SaslRoundTrip {
  public static void main(String[] arguments) throws Exception {
    for (String file : List.of(arguments).subList(1, arguments.length)) {
      Properties properties = new Properties();
      properties.load(new FileReader(file));
      properties.put("bootstrap.servers", arguments[0]);
      properties.put("linger.ms", "20");
      String topic = "java-" + properties.get("sasl.mechanism");
      read(properties, topic, write(properties, topic));
      System.out.println("ok " + topic);
    }
  }

  static int write(Properties properties, String topic) throws Exception {
    int sent = 0;
    try (var producer = new KafkaProducer<>(properties, new IntegerSerializer(), new IntegerSerializer())) {
      while (producer.metrics().entrySet().stream().noneMatch(metric ->
          metric.getKey().name().equals("successful-reauthentication-total") && (double) metric.getValue().metricValue() > 0))
        producer.send(new ProducerRecord<>(topic, sent++)).get();
    }
    return sent;
  }

  static void read(Properties properties, String topic, int count) {
    try (var consumer = new KafkaConsumer<>(properties, new IntegerDeserializer(), new IntegerDeserializer())) {
      var partitions = List.of(new TopicPartition(topic, 0));
      consumer.assign(partitions);
      consumer.seekToBeginning(partitions);
      for (int next = 0; next < count; )
        for (var record : consumer.poll(Duration.ofSeconds(1)))
          if (record.value() != next++) throw new AssertionError("unexpected record " + record);
    }
  }
}
