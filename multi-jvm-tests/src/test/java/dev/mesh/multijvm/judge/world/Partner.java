package dev.mesh.multijvm.judge.world;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.multijvm.judge.programs.Node;
import dev.mesh.multijvm.judge.programs.Option;
import java.util.HashSet;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The other system. It holds requests, fails before or after the effect, and goes on when its
 * caller is interrupted. It remembers an undone key only where the manual demands that.
 */
final class Partner {
  private final Log log;
  private final Stage stage;
  private final Callers callers;
  private final Set<String> asked = ConcurrentHashMap.newKeySet();
  private final Set<String> keys = new HashSet<>();
  private final Set<String> undoneKeys = new HashSet<>();
  private final Queue<Log.Order> abandoned = new ConcurrentLinkedQueue<>();
  private final AtomicInteger held = new AtomicInteger();
  private volatile boolean isMended;

  Partner(Log log, Stage stage, Callers callers) {
    this.log = log;
    this.stage = stage;
    this.callers = callers;
  }

  /** Returns "ok", or the failure that the step is to throw. */
  String serve(JsonNode request) {
    held.incrementAndGet();
    try {
      return answer(log.locked(() -> accept(request)));
    } finally {
      held.decrementAndGet();
    }
  }

  private Log.Order accept(JsonNode request) {
    String address = request.path("at").asText();
    Log.Order order =
        new Log.Order(
            log.write("ORDER " + address),
            log.runs.get(request.path("run").asText()),
            address,
            request.path("key").asText(),
            request.path("value").asText(),
            request.path("undone"));
    log.orders.add(order);
    return order;
  }

  private String answer(Log.Order order) {
    Node node = log.node(order.address());
    boolean isFirst = asked.add(order.address());
    boolean isLost = callers.fire(node, Option.DURING, order.run().task);
    if (isFirst && node.has(Option.HOLDS)) {
      stage.pass(stage.pace().tick().multipliedBy(node.number(Option.HOLDS, 0)));
    }
    boolean isDeaf = node.has(Option.DEAF) || node.has(Option.BARE);
    if (isLost || (!isDeaf && stage.isCallerInterrupted())) {
      abandoned.add(order);
      return "interrupt";
    }
    String failure = node.text(Option.FAILS);
    boolean fails =
        switch (failure) {
          case "busy", "later" -> isFirst;
          case "outage" -> !isMended;
          default -> !failure.isEmpty();
        };
    if (!fails || node.has(Option.LATE)) {
      carryOut(order);
    }
    callers.fire(node, Option.AFTER, order.run().task);
    return fails ? failure : "ok";
  }

  void carryOut(Log.Order order) {
    synchronized (log) {
      boolean remembers = log.isRough() || log.node(order.address()).has(Option.TIMEOUT);
      if (!(remembers && undoneKeys.contains(order.key())) && keys.add(order.key())) {
        String line = (order.isRelease() ? "RELEASED " : "BOOKED ") + order.item();
        log.effects.add(new Log.Effect(log.write(line), order));
        undoneKeys.add(order.undone().path("key").asText());
      }
    }
  }

  /** Carries out the requests whose callers have left. */
  void catchUp() {
    while (!abandoned.isEmpty()) {
      carryOut(abandoned.remove());
    }
  }

  boolean isBusy() {
    return held.get() > 0;
  }

  /** Ends the outages. */
  void mend() {
    isMended = true;
  }
}
