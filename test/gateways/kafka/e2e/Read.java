// Prints the committed records of a topic with Apache's consumer: partition, key, content type and value, with tabs.
// Usage: java Read.java BROKER TOPIC
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

void main(String[] args) {
  Map<String, Object> settings = Map.of("bootstrap.servers", args[0], "isolation.level", "read_committed");
  var out = new PrintStream(new BufferedOutputStream(System.out), false, StandardCharsets.UTF_8);
  try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
    var partitions = consumer.partitionsFor(args[1]).stream()
        .map(each -> new TopicPartition(args[1], each.partition()))
        .toList();
    consumer.assign(partitions);
    consumer.seekToBeginning(partitions);
    var ends = consumer.endOffsets(partitions);
    while (partitions.stream().anyMatch(each -> consumer.position(each) < ends.get(each)))
      for (var record : consumer.poll(Duration.ofMillis(100))) {
        var type = new String(record.headers().lastHeader("content-type").value(), StandardCharsets.UTF_8);
        out.println(record.partition() + "\t" + record.key() + "\t" + type + "\t" + record.value());
      }
  }
  out.flush();
}
