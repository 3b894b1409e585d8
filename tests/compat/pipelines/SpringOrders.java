package pipelines;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.BackOff;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.RetryableTopic;
import org.springframework.kafka.config.TopicBuilder;
import org.springframework.kafka.core.KafkaAdmin;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.AfterRollbackProcessor;
import org.springframework.kafka.listener.DefaultAfterRollbackProcessor;
import org.springframework.util.backoff.FixedBackOff;

/** Two listeners that handle each record in a transaction of its own. The arguments are Spring's properties. */
@SpringBootApplication
public class SpringOrders {
    private final Set<String> rolledBack = ConcurrentHashMap.newKeySet();

    @Autowired
    private KafkaTemplate<String, String> template;

    public static void main(String[] arguments) {
        SpringApplication.run(SpringOrders.class, arguments);
    }

    @Bean
    static KafkaAdmin.NewTopics topics() {
        return new KafkaAdmin.NewTopics(
            TopicBuilder.name("orders").partitions(6).build(), TopicBuilder.name("invoices").partitions(3).build(),
            TopicBuilder.name("parcels").partitions(3).build(), TopicBuilder.name("shipped").partitions(3).build());
    }

    /** By default, Spring skips a record after ten failures. */
    @Bean
    static AfterRollbackProcessor<Object, Object> neverSkip() {
        return new DefaultAfterRollbackProcessor<>(new FixedBackOff(100, FixedBackOff.UNLIMITED_ATTEMPTS));
    }

    /** The first invoice of every 50th order reaches the log, and is then rolled back. */
    @KafkaListener(id = "billing", topics = "orders", concurrency = "2")
    void bill(ConsumerRecord<String, String> order) {
        template.send("invoices", order.key(), "invoice " + order.value()).join();
        if (Integer.parseInt(order.value()) % 50 == 0 && rolledBack.add(order.value())) {
            throw new IllegalStateException("planned rollback");
        }
    }

    /** Every 10th parcel passes through the retry topics, and ends in `parcels-dlt`. */
    @RetryableTopic(attempts = "3", backOff = @BackOff(delay = 200, multiplier = 2), numPartitions = "3", kafkaTemplate = "kafkaTemplate",
                    autoStartDltHandler = "false")
    @KafkaListener(id = "shipping", topics = "parcels")
    void ship(ConsumerRecord<String, String> parcel) {
        if (Integer.parseInt(parcel.value()) % 10 == 0) {
            throw new IllegalStateException("planned failure");
        }
        template.send("shipped", parcel.key(), parcel.value());
    }
}
