package dev.mesh.cli.demo.shop;

import dev.mesh.cli.demo.shop.Orders.Order;
import dev.mesh.cli.demo.shop.Orders.Receipt;
import dev.mesh.client.RemoteMesh;
import dev.mesh.client.lock.RemoteLease;
import dev.mesh.client.lock.RemoteLock;
import dev.mesh.workflow.Job;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.TypedTask;
import dev.mesh.workflow.Workflows;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.ThreadLocalRandom;

/** Pretends to be the world around the shop: a payment service, a printer and a mail server. */
record Services(RemoteMesh mesh, Workflows workflows, Duration beat) {
  static final Kind<Order, String> PAYMENT =
      Kind.job("payment", Order.class, String.class).retries(3);
  static final Kind<Order, String> PACK = Kind.job("pack", Order.class, String.class).retries(3);

  private static final Kind<Receipt, String> MAIL =
      Kind.job("mail", Receipt.class, String.class).retries(1);
  private static final int ORDERS_PER_DECLINED_CARD = 20;
  private static final int FIRST_DECLINED_ORDER = 3;
  private static final double MAIL_FAILURE_RATE = 0.2;

  void register() {
    workflows.handleJob(PAYMENT, this::charge);
    workflows.handleJob(PACK, this::pack);
    workflows.handleJob(MAIL, (receipt, job) -> send(receipt));
  }

  /**
   * Returns a task that mails a receipt. Some such tasks fail twice, and wait for a user's retry.
   */
  static TypedTask<String> mail(Receipt receipt, Instant packed) {
    return MAIL.task(receipt).with(it -> it.deadline(packed.plus(Duration.ofHours(1))));
  }

  private String charge(Order order, Job job) throws InterruptedException {
    work(2);
    boolean isDeclined = order.number() % ORDERS_PER_DECLINED_CARD == FIRST_DECLINED_ORDER;
    // With the job's key as its id, the signal arrives once, even if the job runs again.
    workflows
        .task(Orders.KIND, order.id())
        .signal(Orders.PAYMENT, !isDeclined, job.idempotencyKey());
    return isDeclined ? "declined" : "paid";
  }

  /** Returns the parcel's label. The shop has one printer, so parcels take turns. */
  private String pack(Order order, Job job) throws InterruptedException {
    job.progress("waiting for the label printer");
    RemoteLock printer = RemoteLock.exclusive(mesh, "label-printer").owner(order.id());
    try (RemoteLease lease = printer.acquire(Duration.ofMinutes(2))) {
      job.progress("printing with the token " + lease.token());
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
