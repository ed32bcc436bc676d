package dev.mesh.multijvm.samples.writer;

import dev.mesh.Mesh;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.steps.Cancelled;
import dev.mesh.task.steps.Step;
import dev.mesh.task.steps.Vote;
import dev.mesh.workflow.Handler;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Request;
import dev.mesh.workflow.Steps;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.function.BiConsumer;

/**
 * The handlers of the {@link KeysAndTenants}, the {@link Conversations} and the {@link Level3Data}.
 * Each step's result says in which phase the step has run. This class needs the API of dc99c2f7;
 * see {@link Handlers}.
 */
public final class SampleTypedWorkflows implements BiConsumer<Mesh, String> {
  private static final Request<String, String> ASK = Request.of("ask", String.class, String.class);

  /** So many chunks of 64 KiB are more than a stream keeps. */
  private static final int FLOOD = 80;

  private static final int ROWS = 100;

  private record Account(List<String> entries) {}

  private String phase;

  @Override
  public void accept(Mesh mesh, String phaseOfPeer) {
    phase = phaseOfPeer;
    handle(mesh, "deposit", this::deposit);
    handle(mesh, "transfer", SampleTypedWorkflows::transfer);
    handle(mesh, "tagged", SampleTypedWorkflows::tagged);
    handle(mesh, "large", this::large);
    handle(mesh, "enlarge", (word, steps) -> LargeText.of(word));
    handle(mesh, "shrink", (text, steps) -> failWhenWritten(LargeText.wordOf(text)));
    handle(mesh, "speaker", this::speaker);
    handle(mesh, "desk", this::desk);
    handle(mesh, "ballot", SampleTypedWorkflows::ballot);
    handle(mesh, "pages", this::pages);
    handle(mesh, "rows", this::rows);
    handle(mesh, "once", SampleTypedWorkflows::once);
  }

  private static void handle(Mesh mesh, String name, Handler<String, String> handler) {
    mesh.workflows().handle(kind(name), handler);
  }

  private static Kind<String, String> kind(String name) {
    return Kind.of(name, String.class, String.class).retries(0);
  }

  /** Adds its word to the state of its key, and returns all words. Some words are commands. */
  private String deposit(String word, Steps steps) throws Exception {
    List<String> entries =
        new ArrayList<>(steps.keyState(Account.class).map(Account::entries).orElse(List.of()));
    entries.add(steps.step("book", String.class, () -> stamp(word)));
    steps.setKeyState(word.equals("clear") ? null : new Account(entries));
    switch (word) {
      case "wait" -> awaitGoEvenIfCancelled(steps);
      case "hang" -> steps.step("hang", this::blockWhenWritten);
      case "fail" -> steps.step("try", String.class, () -> failWhenWritten("tried"));
      case "refuse" -> throw new PermanentFailure("the account is closed");
      case "again" -> steps.continueAsNew("wait");
      default -> {}
    }
    return String.join(", ", entries);
  }

  private static void awaitGoEvenIfCancelled(Steps steps) throws Exception {
    try {
      steps.signal("go");
    } catch (Cancelled e) {
      steps.uncancellable(() -> steps.signal("go"));
      throw e;
    }
  }

  /** Starts a child for each of the keys that the payload names, one after the other. */
  private static String transfer(String keys, Steps steps) throws Exception {
    List<String> results = new ArrayList<>();
    for (String key : keys.split(" ", -1)) {
      results.add(steps.run(kind("deposit").task("moved").key(key)));
    }
    return String.join("; ", results);
  }

  private static String tagged(String unused, Steps steps) throws Exception {
    steps.tag("stage", "waiting");
    steps.publish(List.of(1, "two"));
    steps.run(kind("enlarge").task("early"));
    steps.signal("go");
    steps.tag("stage", "done");
    steps.run(kind("enlarge").task("late"));
    return "done";
  }

  /** Has a large value in each place of a history, and from its second life on as its payload. */
  private String large(String payload, Steps steps) throws Exception {
    if (payload.equals("first")) {
      steps.continueAsNew(LargeText.of("continued"));
    }
    List<String> texts = new ArrayList<>(List.of(payload));
    texts.add(steps.step("step", String.class, () -> LargeText.of(stamp("step"))));
    texts.add(steps.run(kind("enlarge").task("child")));
    texts.add(steps.nextSignal("more").as(String.class).get());
    steps.signal("go");
    texts.add(steps.nextSignal("more").as(String.class).get());
    return String.join(", ", texts.stream().map(LargeText::wordOf).toList());
  }

  /** Emits in a finished step, and then does what its payload says. */
  private String speaker(String next, Steps steps) throws Exception {
    steps.step("first", () -> steps.emit(stamp("first")));
    switch (next) {
      case "again" -> steps.continueAsNew("wait");
      case "wait" -> steps.signal("go");
      case "flood" -> steps.step("flood", () -> flood(steps));
      default -> {}
    }
    steps.step(
        "second",
        () -> {
          steps.emit(stamp("second"));
          if (next.equals("hang")) {
            blockWhenWritten();
          } else if (next.equals("fail")) {
            failWhenWritten("tried");
          }
        });
    return "said";
  }

  private static void flood(Steps steps) {
    for (int i = 0; i < FLOOD; i++) {
      steps.emit(".".repeat(64 * 1024));
    }
    steps.emit(new byte[] {-1});
  }

  /** Replies to one request after the other. Some requests are commands. */
  private String desk(String unused, Steps steps) throws Exception {
    while (true) {
      Request.Taken<String, String> asked = steps.request(ASK);
      String answer = steps.step("think", String.class, () -> stamp(asked.value()));
      switch (asked.value()) {
        case "hold" -> steps.signal("go");
        case "again" -> steps.continueAsNew("");
        case "leave" -> {
          return answer;
        }
        default -> {}
      }
      asked.reply(answer);
    }
  }

  /** Holds a vote for as long as the payload says, and keeps the verdict until a signal comes. */
  private static String ballot(String within, Steps steps) throws Exception {
    Vote vote = Vote.of("Refund?", 2, List.of("ada", "bob", "eve"), Duration.parse(within));
    Vote.Result verdict = steps.vote("vote", vote);
    steps.signal("go");
    return verdict.status() + " " + new TreeMap<>(verdict.votes());
  }

  private String pages(String unused, Steps steps) throws Exception {
    return steps.step(
        Step.resumable(
            "load",
            String.class,
            checkpoint -> {
              String first = checkpoint.load(String.class).orElse(stamp("first"));
              checkpoint.save(first);
              steps.progress("saved");
              blockWhenWritten();
              return first + ", " + stamp("second");
            }));
  }

  /** Loads its rows backwards when opened, so that only fingerprints give each call its own row. */
  private String rows(String unused, Steps steps) throws Exception {
    int own = 0;
    for (int i = 0; i < ROWS; i++) {
      UUID id = new UUID(0, phase.equals(SampleApplication.WRITTEN) ? i : ROWS - 1 - i);
      Map<?, ?> row = steps.step("row", Map.class, () -> Map.of("id", id, "text", ".".repeat(500)));
      own += id.equals(row.get("id")) ? 1 : 0;
    }
    steps.signal("go");
    steps.run(kind("enlarge").task("heir"));
    return own + " rows are their own";
  }

  /** Takes one word, and leaves any further ones to a next task. */
  private static String once(String unused, Steps steps) throws Exception {
    String word = steps.nextSignal("word").as(String.class).get();
    steps.publish(word);
    steps.signal("go");
    return word;
  }

  private String stamp(String what) {
    return what + " when " + phase;
  }

  private String failWhenWritten(String what) throws IOException {
    if (phase.equals(SampleApplication.WRITTEN)) {
      throw new IOException(stamp("broken"));
    }
    return stamp(what);
  }

  private void blockWhenWritten() throws InterruptedException {
    if (phase.equals(SampleApplication.WRITTEN)) {
      new CountDownLatch(1).await();
    }
  }
}
