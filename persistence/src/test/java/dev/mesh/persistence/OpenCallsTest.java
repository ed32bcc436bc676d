package dev.mesh.persistence;

import static dev.mesh.testing.Patience.SOON;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class OpenCallsTest {
  private static final Duration LONG = Duration.ofMinutes(5);

  private final ActorTestKit kit = ActorTestKit.create();
  private final OpenCalls calls = OpenCalls.get(kit.system());

  private record Question(ActorRef<String> replyTo) {}

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  @Test
  void endsACallWithItsAnswer() {
    OpenCalls.Call<String> call = calls.open(LONG, OpenCallsTest::failure);
    assertFalse(call.isDone());
    call.complete("answer");
    assertEquals("answer", call.join());
  }

  @Test
  void endsACallWithoutAnAnswerAtItsLimit() {
    OpenCalls.Call<String> late = calls.open(Duration.ofMillis(50), OpenCallsTest::failure);
    OpenCalls.Call<String> patient = calls.open(LONG, OpenCallsTest::failure);
    assertEquals("no answer came in time", failure(late).getMessage());
    assertFalse(patient.isDone());
    // The timer keeps running, and restarts after a time without calls.
    patient.complete("answer");
    for (int i = 0; i < 3; i++) {
      assertInstanceOf(
          IllegalStateException.class,
          failure(calls.open(Duration.ofMillis(150L * i), OpenCallsTest::failure)));
    }
  }

  @Test
  void saysWhetherAnUnansweredCallMayHaveTakenEffect() {
    OpenCalls.Call<String> refused = calls.open(LONG, OpenCallsTest::failure);
    assertTrue(refused.beginAttempt());
    refused.attemptRefused();
    refused.giveUp("late");
    assertEquals("late", failure(refused).getMessage());
    assertFalse(refused.beginAttempt(), "the caller was told that nothing was done");

    OpenCalls.Call<String> lost = calls.open(LONG, OpenCallsTest::failure);
    assertTrue(lost.beginAttempt());
    lost.attemptLost();
    assertTrue(lost.beginAttempt());
    lost.attemptRefused();
    lost.giveUp("late");
    assertEquals("late, unknown", failure(lost).getMessage());
  }

  @Test
  void endsOpenAndLaterCallsWithTheActorSystem() {
    CompletableFuture<String> limited = calls.open(LONG, OpenCallsTest::failure);
    CompletableFuture<String> unlimited = calls.open(OpenCallsTest::failure);
    CompletionStage<String> followed =
        calls.follow(new CompletableFuture<String>(), OpenCallsTest::failure);
    CompletionStage<String> later =
        calls.after(LONG, OpenCallsTest::failure, () -> CompletableFuture.completedStage(""));
    TestProbe<Question> silent = kit.createTestProbe(Question.class);
    CompletionStage<String> asked = calls.ask(silent.ref(), Question::new, LONG);
    silent.receiveMessage();

    kit.shutdownTestKit();
    for (CompletionStage<String> open : List.of(limited, unlimited, followed, later, asked)) {
      assertEquals("this peer has ended", failure(open).getMessage());
    }
    assertTrue(calls.open(LONG, OpenCallsTest::failure).isCompletedExceptionally());
    assertTrue(
        calls
            .ask(silent.ref(), Question::new, LONG)
            .toCompletableFuture()
            .isCompletedExceptionally());
  }

  @Test
  void timesOutIfAnActorDoesNotAnswer() {
    TestProbe<Question> actor = kit.createTestProbe(Question.class);
    CompletionStage<String> answered = calls.ask(actor.ref(), Question::new, LONG);
    actor.receiveMessage().replyTo().tell("answer");
    assertEquals("answer", answered.toCompletableFuture().join());
    assertInstanceOf(
        TimeoutException.class,
        failure(calls.ask(actor.ref(), Question::new, Duration.ofMillis(50))));
  }

  @Test
  void makesTheNextCallAfterAPause() {
    CompletionStage<String> next =
        calls.after(
            Duration.ofMillis(20),
            OpenCallsTest::failure,
            () -> CompletableFuture.completedStage("answer"));
    assertEquals("answer", next.toCompletableFuture().join());
  }

  /** The actor system ends while several threads open and answer calls. */
  @Test
  void endsCallsThatAreOpenedWhileTheSystemEnds() {
    ConcurrentLinkedQueue<OpenCalls.Call<Integer>> opened = new ConcurrentLinkedQueue<>();
    List<CompletableFuture<Void>> callers = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      SplittableRandom random = new SplittableRandom(i);
      callers.add(CompletableFuture.runAsync(() -> callUntilTheEnd(opened, random)));
    }
    kit.shutdownTestKit();
    callers.forEach(CompletableFuture::join);
    assertFalse(opened.isEmpty());
    for (OpenCalls.Call<Integer> call : opened) {
      call.handle((answer, failure) -> null).orTimeout(SOON.toSeconds(), TimeUnit.SECONDS).join();
    }
  }

  private void callUntilTheEnd(
      ConcurrentLinkedQueue<OpenCalls.Call<Integer>> opened, SplittableRandom random) {
    OpenCalls.Call<Integer> call;
    do {
      call = calls.open(LONG, OpenCallsTest::failure);
      if (random.nextInt(100) > 0) {
        call.complete(1);
      } else {
        opened.add(call);
      }
    } while (!call.isCompletedExceptionally());
  }

  private static Throwable failure(String why, boolean uncertain) {
    return new IllegalStateException(why + (uncertain ? ", unknown" : ""));
  }

  private static Throwable failure(CompletionStage<?> stage) {
    return assertThrows(
            CompletionException.class,
            () ->
                stage
                    .toCompletableFuture()
                    .copy()
                    .orTimeout(SOON.toSeconds(), TimeUnit.SECONDS)
                    .join())
        .getCause();
  }
}
