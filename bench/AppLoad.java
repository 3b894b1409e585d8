// The load of app_load.py with Kafka's Java clients and their default settings. Its arguments and output are the same.
// $APP_SETTINGS may have more properties of the producer.
// With a fifth argument, the consumers divide the records as members of that share group, which must start at the earliest offset.
import java.io.StringReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

public class AppLoad {
    static final int TIMEOUT_S = 60;
    static final int STAMP_BYTES = 17; // a value starts with the time of sending; as long as in app_load.py
    static final int BURST = 10; // records between two pauses of the producer

    /** For one thread. Keeps no object for a record, so that garbage collections stay short. */
    static class Samples {
        final LongStream.Builder values = LongStream.builder();
        long count;

        void add(long sentMicros, long nowMicros) {
            values.add(sentMicros).add(nowMicros - sentMicros);
            count++;
        }

        void print(long expected) {
            if (count != expected) throw new IllegalStateException(count + " samples for " + expected + " records");
            long[] all = values.build().toArray();
            var text = new StringBuilder();
            for (int i = 0; i < all.length; i += 2) text.append(all[i]).append("e-6 ").append(all[i + 1]).append("e-6\n");
            System.out.print(text);
        }
    }

    static long nowMicros() {
        return ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());
    }

    static <T> FutureTask<T> inBackground(Callable<T> work) {
        var task = new FutureTask<>(work);
        var thread = new Thread(task);
        thread.setDaemon(true);
        thread.start();
        return task;
    }

    /** Returns when the consumer is at the end of the topic. It then reads until it has `total` records. */
    static FutureTask<Samples> startConsumer(String bootstrap, String topic, AtomicLong total) {
        var consumer = new KafkaConsumer<>(Map.<String, Object>of("bootstrap.servers", bootstrap),
                new ByteArrayDeserializer(), new ByteArrayDeserializer());
        var partitions = consumer.partitionsFor(topic).stream().map(p -> new TopicPartition(topic, p.partition())).toList();
        consumer.assign(partitions);
        consumer.endOffsets(partitions).forEach(consumer::seek);
        return inBackground(() -> {
            var samples = new Samples();
            while (samples.count < total.get()) {
                var records = consumer.poll(Duration.ofMillis(100));
                long now = nowMicros();
                for (var record : records) samples.add(ByteBuffer.wrap(record.value()).getLong(), now);
            }
            return samples;
        });
    }

    /** Accepts records until the group has had `total`. */
    static FutureTask<Samples> startWorker(String bootstrap, String topic, String group, AtomicLong delivered, AtomicLong total) {
        var consumer = new KafkaShareConsumer<>(Map.<String, Object>of("bootstrap.servers", bootstrap, "group.id", group),
                new ByteArrayDeserializer(), new ByteArrayDeserializer());
        consumer.subscribe(List.of(topic));
        return inBackground(() -> {
            var samples = new Samples();
            while (delivered.get() < total.get()) {
                var records = consumer.poll(Duration.ofMillis(100));
                long now = nowMicros();
                for (var record : records) samples.add(ByteBuffer.wrap(record.value()).getLong(), now);
                delivered.addAndGet(records.count());
            }
            return samples;
        });
    }

    static List<byte[]> bodies(Random random) {
        var words = random.ints(200, 0, 1 << 30).mapToObj(word -> '"' + Integer.toHexString(word) + '"').toList();
        return IntStream.range(0, 1000).mapToObj(id -> {
            String tags = random.ints(22, 0, words.size()).mapToObj(words::get).collect(Collectors.joining(", "));
            return ("{\"id\": " + id + ", \"tags\": [" + tags + "]}").getBytes(StandardCharsets.UTF_8);
        }).toList();
    }

    /** Sends until standard input ends, and returns the number of records. `acknowledged` may be null. */
    static long produce(String bootstrap, String topic, int rate, Samples acknowledged) throws Exception {
        var settings = new Properties();
        settings.load(new StringReader(System.getenv().getOrDefault("APP_SETTINGS", "")));
        settings.put("bootstrap.servers", bootstrap);
        var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
        producer.partitionsFor(topic);
        var random = new Random(1);
        var bodies = bodies(random);
        var failure = new AtomicReference<Exception>();
        var input = inBackground(System.in::readAllBytes);
        System.out.println("ready");
        long sent = 0;
        long started = System.nanoTime();
        while (!input.isDone()) {
            for (int i = 0; i < BURST; i++, sent++) {
                byte[] key = Integer.toString(random.nextInt(1 << 20)).getBytes(StandardCharsets.UTF_8);
                byte[] body = bodies.get((int) (sent % bodies.size()));
                long now = nowMicros();
                byte[] value = ByteBuffer.allocate(STAMP_BYTES + body.length).putLong(now).put(STAMP_BYTES, body).array();
                producer.send(new ProducerRecord<>(topic, key, value), (metadata, error) -> {
                    if (error != null) failure.set(error);
                    else if (acknowledged != null) acknowledged.add(now, nowMicros());
                });
            }
            LockSupport.parkNanos(started + sent * 1_000_000_000 / rate - System.nanoTime());
        }
        producer.close(Duration.ofSeconds(TIMEOUT_S));
        if (failure.get() != null) throw failure.get();
        return sent;
    }

    public static void main(String[] arguments) throws Exception {
        if (arguments.length < 4) throw new IllegalArgumentException("usage: AppLoad BOOTSTRAP TOPIC RATE CONSUMERS [SHARE_GROUP]");
        boolean shared = arguments.length > 4;
        var delivered = new AtomicLong();
        var total = new AtomicLong(Long.MAX_VALUE);
        var consumers = new ArrayList<FutureTask<Samples>>();
        for (int i = 0; i < Integer.parseInt(arguments[3]); i++)
            consumers.add(shared ? startWorker(arguments[0], arguments[1], arguments[4], delivered, total)
                    : startConsumer(arguments[0], arguments[1], total));
        var acknowledged = consumers.isEmpty() ? new Samples() : null;
        total.set(produce(arguments[0], arguments[1], Integer.parseInt(arguments[2]), acknowledged));
        if (acknowledged != null) acknowledged.print(total.get());
        for (var consumer : consumers) {
            var samples = consumer.get(TIMEOUT_S, TimeUnit.SECONDS);
            samples.print(shared ? samples.count : total.get());
        }
    }
}
