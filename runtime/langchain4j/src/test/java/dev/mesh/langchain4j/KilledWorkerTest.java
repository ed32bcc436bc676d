package dev.mesh.langchain4j;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.langchain4j.model.openai.OpenAiChatModel;
import dev.langchain4j.model.openai.OpenAiStreamingChatModel;
import dev.langchain4j.service.AiServices;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.langchain4j.ScriptedProvider.Call;
import dev.mesh.langchain4j.ScriptedProvider.Request;
import dev.mesh.task.data.TaskHistory;
import dev.mesh.workflow.TaskHandle;
import dev.mesh.workflow.Workflows;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Kills the worker of a conversation of 200 turns at ten points. The server compares each request
 * with that of a run without the mesh. A call has finished once a call that needs its result has
 * begun, and must never come again. {@code -Dmesh.sim.seed=N} draws another conversation.
 */
@Tag("lane2")
class KilledWorkerTest {
  private static final int TURNS = 200;
  private static final int KILLS = 10;
  private static final long SEED = Long.getLong("mesh.sim.seed", 1);

  private enum Fault {
    NONE,
    TOO_MANY,
    UNAVAILABLE,
    BROKEN
  }

  private record Turn(String text, List<Call> calls, Fault fault) {}

  private final Random random = new Random(SEED);
  private final List<Turn> turns = IntStream.range(0, TURNS).mapToObj(this::draw).toList();
  private final Map<Integer, JsonNode> plain = new ConcurrentHashMap<>();
  private final List<String> violations = new CopyOnWriteArrayList<>();
  private final Set<String> killPoints = ConcurrentHashMap.newKeySet();
  private final Set<Integer> faulted = ConcurrentHashMap.newKeySet();
  private final Map<String, Integer> toolLog = new ConcurrentHashMap<>();

  /** The latest phase that has begun: twice the turn for the model, and one more for its tools. */
  private final AtomicInteger phase = new AtomicInteger();

  private final CompletableFuture<TaskHandle<String>> task = new CompletableFuture<>();
  private volatile ProcessBuilder launcher;
  private volatile Process worker;

  private Turn draw(int turn) {
    Fault fault = random.nextInt(15) == 0 ? Fault.values()[1 + random.nextInt(3)] : Fault.NONE;
    if (turn == TURNS - 1) {
      return new Turn(LongConversation.LAST_WORD, List.of(), fault);
    } else if (random.nextInt(6) == 0) {
      return new Turn(
          (random.nextBoolean() ? "stream %d. " : "block %d. ").formatted(turn), List.of(), fault);
    }
    List<Call> calls = new ArrayList<>();
    for (int i = random.nextInt(3); i >= 0; i--) {
      int kind = random.nextInt(30);
      calls.add(new Call(kind == 0 ? "approve" : kind < 6 ? "fail" : "lookUp", turn + "-" + i));
    }
    return new Turn("größe %d. ".formatted(turn), calls, fault);
  }

  @Test
  void makesNoFinishedCallAgain() throws Exception {
    converse(false);
  }

  @Test
  void makesNoFinishedCallOfAnExactKindAgain() throws Exception {
    converse(true);
  }

  private void converse(boolean isExact) throws Exception {
    runWithoutMesh();
    while (killPoints.size() < KILLS) {
      int turn = random.nextInt(TURNS);
      List<Call> calls = turns.get(turn).calls();
      killPoints.add(
          calls.isEmpty() || random.nextBoolean() ? "model " + turn : calls.get(0).input());
    }
    try (ScriptedProvider provider = new ScriptedProvider(this::answerDurableRun);
        Workflows workflows = RemoteWorkflows.at(Processes.peer())) {
      launcher =
          Processes.java(
              "worker",
              LongConversation.class.getName(),
              Processes.peer(),
              provider.url(),
              String.valueOf(isExact));
      worker = launcher.start();
      try {
        task.complete(workflows.start(LongConversation.kind(isExact).task(provider.url())));
        assertEquals(LongConversation.LAST_WORD, task.get().result(Duration.ofMinutes(4)));
      } finally {
        worker.destroyForcibly();
      }
      assertEquals(List.of(), violations, "seed " + SEED);
      assertEquals(Set.of(), killPoints);
      assertEquals(turns.stream().mapToInt(it -> it.calls().size()).sum(), toolLog.size());
      assertEquals(
          turns.stream().map(Turn::text).collect(Collectors.joining()),
          task.get().stream().readToEnd());
      if (isExact) {
        assertEquals(List.of(), task.get().view().warnings());
      }
      checkHistory(Processes.historyOf(task.get()));
    }
  }

  private void runWithoutMesh() throws IOException {
    try (ScriptedProvider provider = new ScriptedProvider(this::answerPlainRun)) {
      String url = provider.url();
      LongConversation.talk(
          AiServices.builder(LongConversation.Assistant.class),
          OpenAiChatModel.builder()
              .baseUrl(url)
              .modelName("scripted")
              .returnThinking(true)
              .sendThinking(true)
              .build(),
          OpenAiStreamingChatModel.builder()
              .baseUrl(url)
              .modelName("scripted")
              .returnThinking(true)
              .sendThinking(true)
              .build(),
          new LongConversation.Tools(url, Optional.empty()));
    }
    assertEquals(TURNS, plain.size());
  }

  private void answerPlainRun(Request request) throws IOException {
    if (!request.body().has("tool")) {
      plain.put(request.turn(), request.body().get("messages"));
    }
    answer(request);
  }

  private void answer(Request request) throws IOException {
    if (request.body().has("tool")) {
      request.status(200, "result " + request.body().get("tool").asText(), Map.of());
    } else {
      Turn turn = turns.get(request.turn());
      request.say(turn.text(), turn.calls().toArray(Call[]::new));
    }
  }

  private void answerDurableRun(Request request) throws Exception {
    if (request.body().has("tool")) {
      answerTool(request, request.body().get("tool").asText());
      return;
    }
    int turn = request.turn();
    enter(2 * turn, "model " + turn);
    if (!request.body().get("messages").equals(plain.get(turn))) {
      violations.add("the conversation differs in turn " + turn);
    }
    Fault fault = faulted.add(turn) ? turns.get(turn).fault() : Fault.NONE;
    boolean kills = killPoints.remove("model " + turn);
    if (kills || fault == Fault.BROKEN) {
      request.begin("withdrawn");
      if (kills) {
        replaceWorker();
      }
      throw new IOException("the connection breaks");
    } else if (fault == Fault.NONE) {
      answer(request);
    } else {
      request.status(
          fault == Fault.TOO_MANY ? 429 : 503,
          ScriptedProvider.KEY,
          Map.of("retry-after-ms", "20"));
    }
  }

  private void answerTool(Request request, String input) throws Exception {
    int turn = Integer.parseInt(input.substring(0, input.indexOf('-')));
    enter(2 * turn + 1, "tool " + input);
    toolLog.merge(input, 1, Integer::sum);
    if (killPoints.remove(input)) {
      replaceWorker();
    } else if (turns.get(turn).calls().contains(new Call("approve", input))) {
      task.get().signal(LongConversation.APPROVAL, "approved " + input, input);
    }
    answer(request);
  }

  private void enter(int next, String call) {
    if (phase.getAndAccumulate(next, Math::max) > next) {
      violations.add(call + " is called again after it has finished");
    }
  }

  private synchronized void replaceWorker() throws IOException, InterruptedException {
    worker.destroyForcibly().waitFor();
    worker = launcher.start();
  }

  private static void checkHistory(List<TaskHistory.Entry> entries) {
    String all = Processes.textOf(entries);
    assertFalse(all.contains(ScriptedProvider.KEY), "the history has the key");
    assertFalse(
        all.contains("long test") || all.contains("a question"), "the history has a prompt");
    int firstHalf = Processes.textOf(entries.subList(0, entries.size() / 2)).length();
    assertTrue(all.length() < 2.3 * firstHalf, "%d of %d".formatted(firstHalf, all.length()));
    assertTrue(all.length() < 1_300 * TURNS, all.length() + " characters");
  }
}
