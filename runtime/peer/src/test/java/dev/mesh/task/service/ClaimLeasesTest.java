package dev.mesh.task.service;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.lock.Session;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

class ClaimLeasesTest {
  private static final Duration LEASE = Duration.ofSeconds(30);

  private final List<Duration> opened = new ArrayList<>();
  private final List<String> renewed = new ArrayList<>();
  private final List<String> closed = new ArrayList<>();
  private final List<Runnable> timers = new ArrayList<>();
  private long nowNanos;

  private final ClaimLeases<Session> leases =
      new ClaimLeases<>(
          new ClaimLeases.Environment<>(
              this::openSession,
              id -> CompletableFuture.completedStage(id).thenAccept(renewed::add),
              (pause, action) -> timers.add(action),
              () -> nowNanos));

  private CompletionStage<Session> openSession(String owner, Duration timeout) {
    opened.add(timeout);
    String id = "s" + opened.size();
    return CompletableFuture.completedStage(
        (Session)
            Proxy.newProxyInstance(
                Session.class.getClassLoader(),
                new Class<?>[] {Session.class},
                (proxy, method, arguments) -> method.getName().equals("id") ? id : closed.add(id)));
  }

  private String open(String worker, Duration lease) {
    return leases.open(worker, lease).toCompletableFuture().join().id();
  }

  @Test
  void addsATenthToTheLeaseAndAtMostASecond() {
    open("a", Duration.ofSeconds(1));
    open("a", LEASE);
    assertEquals(List.of(Duration.ofMillis(1_100), Duration.ofSeconds(31)), opened);
  }

  @Test
  void renewsByACommitOnceTheMarginIsUsedUp() {
    String session = open("a", LEASE);
    nowNanos = 999_000_000;
    leases.renew(session);
    leases.renew("the program's own");
    nowNanos = 1_000_000_000;
    leases.renew(session);
    assertEquals(List.of("the program's own", session), renewed);
  }

  @Test
  void opensSessionsAheadForABusyWorkerAndClosesTheUnusedOnes() {
    for (String expected : List.of("s1", "s2", "s3", "s4")) {
      assertEquals(expected, open("busy", LEASE));
    }
    assertEquals("s8", open("other", LEASE));
    timers.forEach(Runnable::run);
    assertEquals(List.of("s5", "s6", "s7"), closed);
    assertEquals("s9", open("busy", LEASE));
    assertEquals(9, opened.size());
  }
}
