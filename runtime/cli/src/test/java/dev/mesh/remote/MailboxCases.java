package dev.mesh.remote;

import static dev.mesh.cli.node.TestNode.assertHas;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.task.Interceptor;
import dev.mesh.task.TaskView;
import dev.mesh.task.TasksException;
import dev.mesh.task.data.OutgoingSignal;
import dev.mesh.task.data.UnreadSignal;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Request;
import dev.mesh.workflow.Signal;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.Workflows;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/**
 * Senders learn the fate of their signals, at a peer and over HTTP. {@link RemoteClientTest} runs
 * these.
 */
abstract class MailboxCases extends RemoteFixture {
  private static final Signal<String> GO = Signal.of("go", String.class);
  private static final Request<Integer, String> ADD =
      Request.of("add", Integer.class, String.class);

  private static Workflows atPeer() {
    return node.mesh().workflows();
  }

  private static void atBothDoors(String name, BiConsumer<Workflows, Kind<Void, String>> check) {
    check.accept(atPeer(), kind(name + "-at-peer").exact());
    try (Workflows remote = RemoteWorkflows.at(url())) {
      check.accept(remote, kind(name + "-remote").exact());
    }
  }

  private static Kind<Void, String> kind(String name) {
    return Kind.of(name, Void.class, String.class);
  }

  private static void handleCart(Kind<Void, String> kind) {
    atPeer()
        .handle(
            kind,
            (none, steps) -> {
              while (true) {
                var asked = steps.request(ADD);
                if (asked.value() < 0) {
                  asked.reject("too few");
                } else {
                  asked.reply(asked.headers().getOrDefault("user", "nobody"));
                }
              }
            });
  }

  @Test
  void eachRequestHasTheHeadersOfItsSender() {
    atBothDoors(
        "signed",
        (workflows, kind) -> {
          handleCart(kind);
          var task = kind.task(null).id(kind.name());
          TaskHandle<String> cart = workflows.task(kind, kind.name());
          String odd = "Zoë \177\n\"" + "ë".repeat(4_000);

          assertEquals(
              "ada", workflows.requestOrStart(task.with(it -> it.header("user", "ada")), ADD, 1));
          assertEquals("nobody", cart.request(ADD, 1));
          workflows.intercept(
              new Interceptor() {
                @Override
                public void signal(OutgoingSignal signal, Consumer<OutgoingSignal> next) {
                  next.accept(
                      signal.taskId().equals(cart.id())
                          ? signal.headerIfAbsent("user", "bob")
                          : signal);
                }
              });
          assertEquals(odd, cart.withHeaders(Map.of("user", odd)).request(ADD, 1));
          assertEquals("bob", cart.request(ADD, 1));
          assertEquals(
              "bob", workflows.requestOrStartAsync(task, ADD, 1, "r").toCompletableFuture().join());

          assertHas(
              "eve", node.run(0, "signal %s add 1 --wait 1m --header user=eve".formatted(cart)));
        });
  }

  @Test
  void aSenderLearnsWhyItsRequestWasRefused() {
    atBothDoors(
        "picky",
        (workflows, kind) -> {
          handleCart(kind);
          TaskHandle<String> cart = workflows.start(kind.task(null));
          Request<String, String> wrong = Request.of("add", String.class, String.class);

          var rejected = assertThrows(TasksException.Rejected.class, () -> cart.request(ADD, -1));
          var misfit =
              assertThrows(TasksException.Rejected.class, () -> cart.request(wrong, "many", "bad"));

          assertEquals("too few", rejected.reason());
          assertFalse(rejected.isSetAside());
          assertTrue(misfit.isSetAside());
          assertThrows(TasksException.Rejected.class, () -> cart.request(wrong, "many", "bad"));
          assertEquals("nobody", cart.request(ADD, 1));
          UnreadSignal unread = cart.view().unread().get(0);
          assertEquals(
              new UnreadSignal(
                  "add",
                  "signal:add:2",
                  Optional.of("bad"),
                  unread.time(),
                  Optional.of(misfit.reason())),
              unread);
          assertEquals(List.of(unread), mesh.describe(cart.id()).view().unread());
          assertHas("too few", node.run(1, "signal %s add -1 --wait 1m".formatted(cart)));
        });
  }

  @Test
  void aCompletedTaskWarnsOfItsUnreadSignals() {
    atBothDoors(
        "hasty",
        (workflows, kind) -> {
          TaskHandle<String> task = workflows.start(kind.task(null));
          assertTrue(task.send(GO, "a", "1"));
          assertFalse(task.send(GO, "a", "1"));
          assertTrue(task.send(GO, "b", "2"));
          assertEquals(List.of(), task.view().warnings());

          atPeer().handle(kind, (none, steps) -> steps.signal(GO));

          assertEquals("a", task.result());
          assertEquals(1, task.view().unreadCount());
          assertHas("1 unread signal named 'go'", task.view().warnings());
        });
  }

  @Test
  void aRenamedSignalIsExplainedAndCanBeDeliveredAgain() {
    Kind<Void, String> kind = kind("renamed");
    atPeer().handle(kind, (none, steps) -> steps.signal(Signal.of("old", String.class)));
    TaskHandle<String> task = atPeer().start(kind.task(null).id("renamed"));
    until(() -> task.view().why().orElse("").contains("'old'"));
    atPeer().handle(kind, (none, steps) -> steps.signal(GO));

    assertFalse(node.run(0, "signal renamed go yes").contains("repeat"));
    assertHas("counts as a repeat", node.run(0, "signal renamed go yes"));

    assertHas("'old'; it has unread signals named 'go'", node.run(0, "task renamed --why"));
    assertEquals(List.of(), task.view().warnings());
    assertEquals(
        List.of("signal:go"),
        task.view().output().steps().stream().map(TaskView.Step::name).toList());
    node.run(0, "repair redeliver renamed signal:go --yes");
    assertEquals("yes", task.result());
  }

  public static final class Declined extends RuntimeException {
    public final int code;

    public Declined(int code) {
      super("declined");
      this.code = code;
    }
  }

  @Test
  void aCallerGetsTheClassAndTheFieldsOfAFailure() {
    atBothDoors(
        "declined",
        (workflows, kind) -> {
          atPeer()
              .handle(
                  kind.retries(0),
                  (none, steps) -> {
                    throw new Declined(51);
                  });

          TasksException failure =
              assertThrows(
                  TasksException.class, workflows.start(kind.retries(0).task(null))::result);

          assertEquals(Optional.of("Declined"), failure.errorType());
          assertEquals(Map.of("code", 51), failure.errorFields());
          Kind<Void, String> caller = kind(kind.name() + "-caller").exact();
          atPeer()
              .handle(
                  caller,
                  (none, steps) -> {
                    try {
                      return steps.step(
                          Step.<String>of(
                                  "call",
                                  String.class,
                                  () -> {
                                    throw failure;
                                  })
                              .retries(0));
                    } catch (TasksException replayed) {
                      steps.sleep(Duration.ofMillis(1));
                      return replayed.errorType().orElse("lost");
                    }
                  });
          assertEquals("Declined", workflows.start(caller.task(null)).result());
        });
  }
}
