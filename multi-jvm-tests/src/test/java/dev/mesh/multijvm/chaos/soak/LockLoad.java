package dev.mesh.multijvm.chaos.soak;

import dev.mesh.testkit.TestClient.Reply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Clients that compete for one lock, and record when each may trust that it holds the lock. Used by
 * one thread.
 */
final class LockLoad {
  private static final String LOCK = "/v1/locks/soak";
  private static final int CLIENTS = 3;
  private static final Duration SESSION_TIMEOUT = Duration.ofSeconds(6);
  private static final long TRUST_NANOS = SESSION_TIMEOUT.toNanos() * 9 / 10;
  private static final long HOLD_MILLIS = 400;

  /** One holder of this many keeps the lock until its session expires. */
  private static final int HOLDS_PER_EXPIRY = 40;

  private final Findings findings;
  private final Clients clients;
  private final Queue<Hold> holds = new ConcurrentLinkedQueue<>();

  /**
   * One grant of the lock, with times of {@link System#nanoTime}.
   *
   * @param until when the holder began to release the lock, or could no longer trust its session
   */
  record Hold(long token, long asked, long granted, long until) {}

  /** Starts the clients. */
  LockLoad(SoakMesh mesh, Findings findings, long seed) {
    this.findings = findings;
    this.clients = new Clients(findings);
    Random seeds = new Random(seed);
    for (int i = 0; i < CLIENTS; i++) {
      Client client = new Client(new Caller(mesh, seeds.nextLong()), new Random(seeds.nextLong()));
      clients.repeat("locks", Duration.ofMillis(500), client::takeTurn);
    }
  }

  /** Returns a text for each hold that overlaps another one, or whose token has not grown. */
  static List<String> violations(Collection<Hold> holds) {
    List<String> found = new ArrayList<>();
    List<Hold> byToken = holds.stream().sorted(Comparator.comparingLong(Hold::token)).toList();
    for (int i = 0; i < byToken.size(); i++) {
      Hold later = byToken.get(i);
      for (Hold earlier : byToken.subList(0, i)) {
        if (earlier.token() == later.token() || later.granted() < earlier.asked()) {
          found.add("the token has not grown: %s, %s".formatted(earlier, later));
        } else if (earlier.granted() < earlier.until() && later.granted() < earlier.until()) {
          found.add("two holders: %s, %s".formatted(earlier, later));
        }
      }
    }
    return found;
  }

  void check() {
    violations(List.copyOf(holds)).forEach(findings::violation);
  }

  void finish() throws InterruptedException {
    clients.stop();
    check();
  }

  /** A client. It leaves its session to expire whenever the outcome of a call is unknown. */
  private final class Client {
    private final Caller caller;
    private final Random random;
    private Optional<String> session = Optional.empty();

    Client(Caller caller, Random random) {
      this.caller = caller;
      this.random = random;
    }

    void takeTurn() throws InterruptedException {
      long renewed = System.nanoTime();
      session = openOrRenew();
      if (session.isPresent() && !hold(session.get(), renewed + TRUST_NANOS)) {
        session = Optional.empty();
      }
    }

    private Optional<String> openOrRenew() throws InterruptedException {
      if (session.isPresent()) {
        return caller
            .send("PUT", "/v1/sessions/" + session.get(), "")
            .filter(reply -> reply.status() == 200)
            .flatMap(reply -> session);
      }
      return caller
          .send(
              "POST",
              "/v1/sessions",
              "{\"timeout\": \"%ds\"}".formatted(SESSION_TIMEOUT.toSeconds()))
          .filter(reply -> reply.status() / 100 == 2)
          .map(reply -> reply.body().path("id").asText());
    }

    /** Asks for the lock, and holds it for a moment. Returns whether the session can go on. */
    private boolean hold(String id, long trustedUntil) throws InterruptedException {
      long asked = System.nanoTime();
      Optional<Reply> reply =
          caller.send("POST", LOCK, "{\"session\": \"%s\", \"wait\": \"2s\"}".formatted(id));
      long granted = System.nanoTime();
      int status = reply.map(Reply::status).orElse(0);
      if (status != 200) {
        return status == 409;
      }
      findings.count("lock grants", 1);
      long token = reply.orElseThrow().body().path("token").asLong();
      if (random.nextInt(HOLDS_PER_EXPIRY) == 0) {
        holds.add(new Hold(token, asked, granted, trustedUntil));
        return false;
      }
      Thread.sleep(HOLD_MILLIS);
      holds.add(new Hold(token, asked, granted, Math.min(trustedUntil, System.nanoTime())));
      return caller
          .send("DELETE", "%s?session=%s&token=%d".formatted(LOCK, id, token), "")
          .filter(released -> released.status() == 200)
          .isPresent();
    }
  }
}
