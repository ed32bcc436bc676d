package dev.mesh.cli.demo.shop;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedStage;

import dev.mesh.cli.demo.shop.Orders.Order;
import dev.mesh.cli.demo.shop.Orders.Receipt;
import dev.mesh.client.RemoteMesh;
import dev.mesh.client.lock.RemoteLease;
import dev.mesh.client.lock.RemoteLock;
import dev.mesh.task.HandlerRegistry;
import dev.mesh.task.Task;
import dev.mesh.task.TaskContext;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.ThreadLocalRandom;

/** Pretends to be the world around the shop: a payment service, a printer and a mail server. */
record Services(RemoteMesh mesh, Duration beat) {
  /** The kind of task that asks for a payment, and the name of the signal with the answer. */
  static final String PAYMENT = "payment";

  static final String PAID = "paid";
  static final String PACK = "pack";

  private static final String MAIL = "mail";
  private static final int ORDERS_PER_DECLINED_CARD = 20;
  private static final int FIRST_DECLINED_ORDER = 3;
  private static final double MAIL_FAILURE_RATE = 0.2;

  void register(HandlerRegistry worker) {
    worker.handle(PAYMENT, Order.class, input -> completedStage(charge(input.payload())));
    worker.handle(PACK, Order.class, input -> completedStage(pack(input.payload(), input.task())));
    worker.handle(MAIL, Receipt.class, input -> completedStage(send(input.payload())));
  }

  /**
   * Returns a task that mails a receipt. Some such tasks fail twice, and wait for a user's retry.
   */
  static Task mail(Receipt receipt, Instant packed) {
    return Task.of(MAIL, receipt).retries(1).deadline(packed.plus(Duration.ofHours(1)));
  }

  private String charge(Order order) throws InterruptedException {
    work(2);
    boolean isDeclined = order.number() % ORDERS_PER_DECLINED_CARD == FIRST_DECLINED_ORDER;
    String answer = isDeclined ? "declined" : PAID;
    mesh.signal(order.id(), PAYMENT, answer.getBytes(UTF_8));
    return answer;
  }

  /** Returns the parcel's label. The shop has one printer, so parcels take turns. */
  private String pack(Order order, TaskContext task) throws InterruptedException {
    task.progress("waiting for the label printer");
    RemoteLock printer = RemoteLock.exclusive(mesh, "label-printer").owner(order.id());
    try (RemoteLease lease = printer.acquire(Duration.ofMinutes(2))) {
      task.progress("printing with the token " + lease.token());
      work(3);
      return "parcel-" + order.number();
    }
  }

  private String send(Receipt receipt) throws InterruptedException, IOException {
    work(0.5);
    if (ThreadLocalRandom.current().nextDouble() < MAIL_FAILURE_RATE) {
      throw new IOException("the mail server is busy");
    }
    return "sent the receipt for " + receipt.order();
  }

  /** Sleeps for about this many beats. */
  private void work(double beats) throws InterruptedException {
    double spread = ThreadLocalRandom.current().nextDouble(0.7, 1.3);
    Thread.sleep(Math.round(beat.toMillis() * beats * spread));
  }
}
