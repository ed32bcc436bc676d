package dev.mesh.remote;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.client.EventStream;
import dev.mesh.client.RemoteMesh;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.Task;
import dev.mesh.task.TaskPage;
import dev.mesh.task.TaskSearch;
import dev.mesh.task.TaskStatus;
import dev.mesh.task.TasksException;
import dev.mesh.task.data.RetentionRule;
import dev.mesh.task.data.TaskHistory;
import dev.mesh.task.data.TaskRepair;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Request;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.TaskStream;
import dev.mesh.workflow.Workflows;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Replies, streams, tags, retention and repairs from outside. {@link RemoteClientTest} runs these.
 */
abstract class ConversationCases extends RemoteFixture {
  @Test
  void theCallerOfAFailedTaskGetsItsReplyAfterARetry() {
    Request<Integer, Integer> pay = Request.of("pay", Integer.class, Integer.class);
    Kind<Void, Integer> wallet = Kind.of("late-wallet", Void.class, Integer.class).retries(0);
    AtomicInteger divisor = new AtomicInteger();
    try (Workflows workflows = RemoteWorkflows.at(url())) {
      workflows.handle(
          wallet,
          (none, steps) -> {
            var asked = steps.request(pay);
            asked.reply(steps.step("transfer", Integer.class, () -> asked.value() / divisor.get()));
            return 0;
          });
      TaskHandle<Integer> task = workflows.start(wallet.task(null));

      assertThrows(TasksException.NoReplyYet.class, () -> task.request(pay, 7, "r1"));
      divisor.set(1);
      mesh.retry(task.id());
      assertEquals(7, task.request(pay, 7, "r1"));
    }
  }

  @Test
  void theCallerOfAnUndoneTaskLearnsThatNoReplyWillCome() {
    Request<Integer, Integer> pay = Request.of("pay", Integer.class, Integer.class);
    Kind<Void, Integer> till = Kind.of("undone-till", Void.class, Integer.class).exact().retries(0);
    try (Workflows workflows = RemoteWorkflows.at(url())) {
      workflows.handle(
          till,
          (none, steps) -> {
            steps.request(pay);
            steps.step(Step.of("book", Integer.class, () -> 1).undo(was -> {}));
            throw new IllegalStateException("declined");
          });
      TaskHandle<Integer> task = workflows.start(till.task(null));

      assertThrows(TasksException.NoReply.class, () -> task.request(pay, 7, "r1"));
    }
  }

  @Test
  void theTimeToLiveOfAnExactKindSparesTheStateOfAnother() {
    Kind<Integer, Integer> book = Kind.of("ttl-book", Integer.class, Integer.class);
    Kind<Integer, Integer> ping = Kind.of("ttl-ping", Integer.class, Integer.class).exact();
    try (Workflows workflows = RemoteWorkflows.at(url())) {
      workflows.handle(
          book,
          (cents, steps) -> {
            steps.setKeyState(cents);
            return cents;
          });
      workflows.handle(ping, (number, steps) -> number);
      workflows.start(book.task(500).key("ttl")).result();
      workflows.start(ping.task(1).key("ttl").with(it -> it.keyTtl(Duration.ofHours(1)))).result();

      assertEquals(Optional.of(500), mesh.key("ttl").stateAs(Integer.class));
      assertEquals(Optional.empty(), mesh.key("ttl").expires());
    }
  }

  @Test
  void aRequestGetsOneReplyOrLearnsOfTheEnd() throws Exception {
    Request<String, Integer> add = Request.of("add", String.class, Integer.class);
    Kind<Void, Integer> sum =
        Kind.of("sum-lengths", Void.class, Integer.class).retention(Duration.ofHours(3));
    try (Workflows workflows = RemoteWorkflows.at(url())) {
      TaskHandle<Integer> task =
          workflows.signalOrStart(sum.task(null).id("sum").key("sums"), add.signal(), "a", "first");
      assertThrows(
          TimeoutException.class, () -> task.request(add, "a", "first", Duration.ofMillis(1)));
      var large = task.requestAsync(add, "b".repeat(300_000), "second");
      task.signalAsync(add.signal(), "ccc");
      workflows.handle(
          sum,
          (none, steps) -> {
            int total = 0;
            for (int i = 0; i < 3; i++) {
              var asked = steps.request(add);
              total += asked.value().length();
              asked.reply(total);
            }
            return total;
          });

      assertEquals(300_001, large.toCompletableFuture().get());
      assertEquals(300_004, task.result());
      assertEquals(1, task.request(add, "a", "first"));
      assertEquals(
          TaskStatus.COMPLETED,
          assertThrows(TasksException.NoReply.class, () -> task.request(add, "late")).status());
      assertTrue(
          mesh.retentions()
              .contains(
                  new RetentionRule(sum.name(), Duration.ofHours(3), RetentionRule.Source.CODE)));
    }
  }

  @Test
  void aStreamGoesOnAtAnotherAddressAndShowsARepeatedStepOnce() throws Exception {
    Kind<Void, String> chat = Kind.of("chat", Void.class, String.class);
    CountDownLatch isRead = new CountDownLatch(1);
    AtomicInteger tries = new AtomicInteger();
    try (Proxy first = new Proxy(url());
        Workflows worker = RemoteWorkflows.at(url());
        Workflows reader = RemoteWorkflows.at(first.url(), url())) {
      worker.handle(
          chat,
          (none, steps) -> {
            Callable<String> say =
                () -> {
                  steps.emit("one\n\n");
                  isRead.await();
                  if (tries.incrementAndGet() == 1) {
                    throw new IOException("the model has gone");
                  }
                  steps.emit("twö");
                  return "said";
                };
            return steps.step(
                Step.of("say", String.class, say)
                    .retries(1)
                    .backoff(Duration.ofMillis(1), Duration.ofMillis(1)));
          });
      TaskStream stream = reader.start(chat.task(null).id("chat")).stream();
      assertTrue(stream.next());
      first.fail();
      List<String> events = new ArrayList<>();
      new EventStream(
              mesh.client(),
              "/v1/tasks/chat/stream",
              (name, data) -> {
                events.add(name + data.path("text").asText());
                isRead.countDown();
              })
          .read();

      assertEquals(List.of("chunkone\n\n", "reset", "chunkone\n\n", "chunktwö", "end"), events);
      assertEquals("one\n\ntwö", stream.readToEnd());
    }
  }

  @Test
  void aHistoryKeepsItsBytesAndARerunKeepsEarlierSteps() {
    List<Bytes> values =
        new ArrayList<>(
            Stream.of(
                    "",
                    "null",
                    "1.50",
                    "-0",
                    "1e999999999999",
                    "1 2",
                    "{\"a\":1,\"a\":2}",
                    "\"😀\"",
                    "\"\\uD800\"",
                    "[".repeat(999) + "]".repeat(999),
                    "x".repeat(300_000),
                    LargeValueCases.LOOK_ALIKE)
                .map(Bytes::utf8)
                .toList());
    values.add(Bytes.wrap(new byte[] {-1, 0}));
    Kind<Void, Integer> kind = Kind.of("keep", Void.class, Integer.class);
    AtomicInteger runs = new AtomicInteger();
    try (Workflows workflows = RemoteWorkflows.at(url())) {
      workflows.handle(
          kind,
          (none, steps) -> {
            for (Bytes value : values) {
              assertArrayEquals(value.toArray(), steps.step("keep", byte[].class, value::toArray));
            }
            return steps.step("count", Integer.class, runs::incrementAndGet);
          });
      TaskHandle<Integer> task = workflows.start(kind.task(null));
      assertEquals(1, task.result());
      assertEquals(
          values,
          task.history(0).entries().stream()
              .filter(it -> it.name().startsWith("keep"))
              .map(TaskHistory.Entry::value)
              .toList());

      TaskRepair again = TaskRepair.rerunFrom("count");
      assertEquals(
          List.of("count"), task.repair(again.check(task.planRepair(again).check())).again());
      assertEquals(2, task.result());
    }
  }

  @Test
  void pagesOfAListKeepTheirTagFilter() {
    String odd = "a=b&after=c+ %é>";
    Stream.of(odd, "other", odd)
        .forEach(it -> mesh.run(Task.of("echo", "").tag("customer", it), LONG));
    TaskSearch search = TaskSearch.all().tag("customer", odd).limit(1);

    TaskPage second = mesh.search(search.after(mesh.search(search).next().orElseThrow()));

    assertEquals(Map.of("customer", odd), second.tasks().get(0).tags());
  }

  @Test
  void tagsGoWithAParameterThatAnOldPeerRefuses() throws IOException {
    try (Proxy proxy = new Proxy(url())) {
      RemoteMesh remote = RemoteMesh.at(proxy.url());
      Task task = Task.of("echo", "").tag("a", "b");
      remote.submit(task);
      remote.run(task, LONG);
      remote.submitAll(List.of(Task.of("echo", ""), task));
      remote.submit(Task.of("echo", ""));

      assertEquals(
          List.of(true, true, true, false),
          proxy.requests.stream().map(it -> it.contains("tagged=true")).toList());
    }
  }
}
