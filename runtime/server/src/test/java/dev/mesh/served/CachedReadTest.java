package dev.mesh.served;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class CachedReadTest {
  private final List<CompletableFuture<String>> reads = new ArrayList<>();
  private long nowNanos;
  private final CachedRead<String> cache = new CachedRead<>(Duration.ofNanos(100), () -> nowNanos);

  private CompletableFuture<String> getAt(long nanos, String key) {
    nowNanos = nanos;
    CompletableFuture<String> next = new CompletableFuture<>();
    return cache
        .get(
            key,
            () -> {
              reads.add(next);
              return next;
            })
        .toCompletableFuture();
  }

  private void readOld() {
    CompletableFuture<String> first = getAt(0, "calm");
    reads.get(0).complete("old");
    assertEquals("old", first.getNow("none"));
  }

  @Test
  void callersShareOneRead() {
    CompletableFuture<String> first = getAt(0, "calm");
    CompletableFuture<String> second = getAt(20, "calm");
    first.cancel(false);
    reads.get(0).complete("old");
    assertEquals("old", second.getNow("none"));
    assertEquals("old", getAt(50, "calm").getNow("none"));
    assertEquals(1, reads.size());
  }

  @Test
  void answersFromThePreviousReadUntilTheNextHasEnded() {
    readOld();
    assertEquals("old", getAt(60, "calm").getNow("none"));
    reads.get(1).complete("new");
    assertEquals("new", getAt(70, "calm").getNow("none"));
  }

  @Test
  void neverAnswersFromAReadThatIsTooOld() {
    readOld();
    assertEquals("old", getAt(60, "calm").getNow("none"));
    assertFalse(getAt(101, "calm").isDone());
  }

  @Test
  void readsAgainWhenTheKeyChanges() {
    readOld();
    CompletableFuture<String> after = getAt(1, "a peer stops");
    reads.get(1).complete("new");
    assertEquals("new", after.getNow("none"));
  }
}
