package shop;

import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.stereotype.Component;
import org.springframework.util.Assert;
import shop.Orders.Order;

/** Stands for a slow system with a pool of connections. It pauses while a file "pause" exists. */
@Component
class Warehouse implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Warehouse.class);

  private volatile boolean isClosed;

  /** A real warehouse would ignore a key that it has seen before. */
  String pack(String key, Order order) throws InterruptedException {
    LOG.info("Packing {} with key {}", order.item(), key);
    while (Files.exists(Path.of("pause"))) {
      Thread.sleep(50);
    }
    Assert.state(!isClosed, "the warehouse is closed");
    return order.count() + " " + order.item();
  }

  void count() {
    LOG.info("Counting the stock");
  }

  @Override
  public void close() {
    isClosed = true;
  }
}
