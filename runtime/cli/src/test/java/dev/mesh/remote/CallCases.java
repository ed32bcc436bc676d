package dev.mesh.remote;

import static dev.mesh.testing.Patience.scaledSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.client.ClientException;
import dev.mesh.client.ClientException.Reason;
import dev.mesh.client.MemoryChange;
import dev.mesh.client.RemoteMesh;
import dev.mesh.client.RemoteSchedule;
import dev.mesh.client.RemoteSchedules;
import dev.mesh.client.Watch;
import dev.mesh.client.lock.RemoteElection;
import dev.mesh.client.lock.RemoteLease;
import dev.mesh.client.lock.RemoteLock;
import dev.mesh.task.Task;
import dev.mesh.task.TaskGroup;
import dev.mesh.task.TaskStatus;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** The typed calls for tasks, the memory, locks, elections and schedules. */
abstract class CallCases extends RemoteFixture {
  @Test
  void findsAKeyBehindSlashesAndAProxyPath() throws Exception {
    mesh.put("cfg", "a/ü", new byte[] {1});
    try (Proxy proxy = new Proxy(url())) {
      for (String url : List.of(url() + "/", url() + "//", proxy.url(), proxy.url() + "/")) {
        assertTrue(RemoteMesh.at(url).get("cfg", "a/ü").isPresent(), url);
        assertEquals(Optional.empty(), RemoteMesh.at(url).get("cfg", "b/ü %"), url);
      }
    }
  }

  @Test
  void neverTakesAWrongAddressForAMissingKey() {
    for (String end : List.of("/v1", "/mesh/", "/v1/memory/other", "?a=b", "#top")) {
      ClientException e =
          assertThrows(
              ClientException.class, () -> RemoteMesh.at(url() + end).get("cfg", "a"), end);
      assertFalse(e.getMessage().isBlank());
    }
    assertThrows(ClientException.class, () -> RemoteMesh.at(url() + "/v1").schedules().status("x"));
    assertThrows(ClientException.class, () -> RemoteMesh.at("localhost:7070"));
    assertThrows(ClientException.class, RemoteMesh::at);
  }

  @Test
  void submitsWaitsAndCancels() {
    assertEquals("hi", mesh.run(Task.of("echo", "hi"), LONG).as(String.class));
    Task task = Task.of("nobody").id("open:1");
    assertEquals(mesh.submit(task), mesh.submit(task));
    assertEquals(
        Optional.of("conflict"),
        assertThrows(ClientException.class, () -> mesh.submit(task.payload("x"))).code());
    assertEquals(
        Reason.TIMED_OUT,
        assertThrows(ClientException.class, () -> mesh.result("open:1", Duration.ofMillis(20)))
            .reason());
    assertEquals(TaskStatus.CANCELLED, mesh.cancel("open:1").status());
    assertEquals(
        Reason.NOT_FOUND, assertThrows(ClientException.class, () -> mesh.task("none")).reason());
  }

  @Test
  void pausesAKindAndFollowsABatchAsAGroup() {
    assertEquals(List.of("batched"), mesh.pause("batched"));
    assertEquals(List.of("batched"), mesh.paused());
    List<Task> tasks = new ArrayList<>();
    for (int i = 0; i < 501; i++) { // more than one request
      tasks.add(Task.of("batched").id("batched-" + i).group("batch"));
    }
    tasks.add(tasks.get(0).payload("other"));
    tasks.add(Task.of("batched").id("large").payload(new byte[(16 << 20) + 1]));
    Map<String, ClientException> refused = mesh.submitAll(tasks);
    assertEquals(List.of("batched-0", "large"), List.copyOf(refused.keySet()));
    assertEquals(Optional.of("conflict"), refused.get("batched-0").code());
    assertEquals(Reason.INVALID, refused.get("large").reason());
    assertEquals(
        new TaskGroup("batch", 501, 0, 0, 0, 0), mesh.awaitGroup("batch", Duration.ofMillis(20)));
    assertEquals(List.of(), mesh.resume("batched"));
    assertEquals(new TaskGroup("batch", 0, 0, 0, 501, 0), mesh.cancelGroup("batch"));
    assertEquals(
        Reason.NOT_FOUND, assertThrows(ClientException.class, () -> mesh.group("none")).reason());
    assertEquals(Map.of(), mesh.submitAll(List.of()));
  }

  @Test
  void aLockHasOneHolderAndGrowingTokens() throws Exception {
    RemoteLock lock = RemoteLock.exclusive(mesh, "jobs/report");
    RemoteLease first = lock.acquire(LONG);
    assertEquals(Optional.empty(), lock.tryAcquire(Duration.ofMillis(20)));
    CompletableFuture<RemoteLease> waiting =
        CompletableFuture.supplyAsync(() -> lock.acquire(LONG));
    first.close();
    try (RemoteLease second = waiting.get()) {
      assertTrue(second.token() > first.token() && second.isHeld() && !first.isHeld());
    }
    for (RemoteLock wide :
        List.of(RemoteLock.shared(mesh, "r"), RemoteLock.semaphore(mesh, "s", 2))) {
      try (RemoteLease a = wide.acquire(LONG);
          RemoteLease b = wide.acquire(Duration.ZERO)) {
        assertTrue(a.isHeld() && b.isHeld());
      }
    }
    assertEquals(
        Reason.INVALID,
        assertThrows(ClientException.class, () -> RemoteLock.exclusive(mesh, "a b").acquire(LONG))
            .reason());
  }

  @Test
  void aLeaderThatIsCutOffKnowsItBeforeTheNextOneLeads() throws Exception {
    RemoteElection election = RemoteElection.of(mesh, "boss");
    List<String> seen = new CopyOnWriteArrayList<>();
    CountDownLatch lost = new CountDownLatch(1);
    try (Proxy proxy = new Proxy(url());
        RemoteLease first =
            RemoteElection.of(RemoteMesh.at(proxy.url()), "boss")
                .timeout(scaledSeconds(2))
                .campaign("a");
        Watch watch = election.watch(leader -> leader.ifPresent(it -> seen.add(it.candidate())))) {
      first.onLost(lost::countDown);
      until(() -> !seen.isEmpty());
      proxy.fail();
      try (RemoteLease second = election.campaign("b")) {
        assertFalse(first.isHeld());
        assertTrue(lost.await(LONG.toSeconds(), TimeUnit.SECONDS));
        assertEquals(
            Optional.of(new RemoteElection.Leader("b", second.token())), election.leader());
        until(() -> seen.equals(List.of("a", "b")));
      }
      assertFalse(watch.ended().toCompletableFuture().isDone());
    }
  }

  @Test
  void aWatchListsFollowsClosesAndResumes() throws Exception {
    List<MemoryChange> seen = new CopyOnWriteArrayList<>();
    mesh.put("watched", "p/1", new byte[] {1});
    Watch watch = mesh.watch("watched", "p/", seen::add);
    until(() -> seen.size() == 2);
    long version = mesh.put("watched", "p/2", new byte[] {2});
    until(() -> seen.size() == 3);
    watch.close();
    assertTrue(watch.ended().toCompletableFuture().isDone());
    assertEquals(
        List.of("PUTp/1", "READY", "PUTp/2"),
        seen.stream().map(it -> it.kind() + it.key()).toList());
    assertEquals(version, seen.get(2).entry().orElseThrow().version());

    mesh.put("watched", "p/3", new byte[] {3});
    Watch failing =
        mesh.watch(
            "watched",
            "p/",
            seen.get(2).revision().orElseThrow(),
            change -> {
              if (change.kind() == MemoryChange.Kind.PUT) {
                throw new IllegalStateException(change.key());
              }
            });
    assertEquals(
        "p/3",
        assertThrows(ExecutionException.class, failing.ended().toCompletableFuture()::get)
            .getCause()
            .getMessage());
  }

  @Test
  void keepsSchedules() {
    RemoteSchedules schedules = mesh.schedules();
    RemoteSchedule yearly =
        RemoteSchedule.of("yearly", "0 3 1 7 *", Task.of("echo", 5))
            .zone(ZoneId.of("Europe/Berlin"))
            .overlap(RemoteSchedule.Overlap.SKIP);
    Instant next = schedules.put(yearly);
    assertEquals(5, mesh.result(schedules.runNow("yearly"), LONG).as(Integer.class));
    assertTrue(schedules.pause("yearly").paused());
    assertEquals(Optional.of(next), schedules.resume("yearly").next());
    assertEquals(RemoteSchedule.Overlap.SKIP, schedules.list().get(0).timing().overlap());
    assertTrue(schedules.remove("yearly"));
    assertFalse(schedules.remove("yearly"));
    assertEquals(Optional.empty(), schedules.status("yearly"));
  }
}
