package dev.mesh.http.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.events.PeerMode;
import dev.mesh.http.FakePeer;
import dev.mesh.http.api.Problem;
import dev.mesh.memory.MemoryException;
import dev.mesh.persistence.machine.memory.MemoryLimits;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** An empty result of a check becomes 401, which stops a worker. */
class TokensTest {
  private final FakePeer peer = FakePeer.start();
  private final Tokens tokens = new Tokens(peer);

  @AfterEach
  void stop() {
    peer.close();
  }

  private String add(String name) {
    return new TokenStore(peer)
        .add(name, Role.WORK, Optional.empty(), Optional.empty())
        .toCompletableFuture()
        .join()
        .secret();
  }

  private Optional<Caller> find(String secret) {
    return tokens.find(secret).toCompletableFuture().join();
  }

  private Problem refusalOf(String secret) {
    return Problem.of(assertThrows(CompletionException.class, () -> find(secret)));
  }

  @Test
  void callsATokenWrongOnlyWithAMajority() {
    String known = add("shop");
    assertEquals(Optional.empty(), find("other"));

    peer.become(PeerMode.READ_ONLY);
    Problem refusal = refusalOf("other");
    assertEquals(503, refusal.status());
    assertTrue(refusal.outcomeKnown());
    assertEquals(503, assertThrows(Problem.class, () -> tokens.isListed("other")).status());
    assertTrue(find(known).isPresent());

    peer.become(PeerMode.NORMAL);
    assertEquals(Optional.empty(), find("other"));
  }

  @Test
  void cannotTellAfterAFailedRead() {
    assertEquals(Optional.empty(), find("other"));
    peer.fakeMemory(MemoryLimits.TOKENS)
        .refuse(new MemoryException(MemoryException.Code.UNAVAILABLE, "no leader"));
    assertEquals(503, refusalOf("other").status());
  }

  @Test
  void remembersARevocationWithoutAMajority() {
    String revoked = add("shop");
    assertTrue(find(revoked).isPresent());
    peer.fakeMemory(MemoryLimits.TOKENS).delete("shop").toCompletableFuture().join();
    assertEquals(Optional.empty(), find("other")); // reads the tokens again

    peer.become(PeerMode.READ_ONLY);
    assertEquals(Optional.empty(), find(revoked));
    assertFalse(tokens.isListed(revoked));
  }

  @Test
  void guessesShareTheirReads() {
    peer.become(PeerMode.READ_ONLY);
    long startNanos = System.nanoTime();
    List<Integer> statuses =
        IntStream.range(0, 1000).mapToObj(it -> tokens.find("guess" + it)).toList().stream()
            .map(it -> it.handle((caller, failure) -> Problem.of(failure).status()))
            .map(it -> it.toCompletableFuture().join())
            .distinct()
            .toList();
    long allowedReads = 2 + Duration.ofNanos(System.nanoTime() - startNanos).toMillis() / 100;
    assertEquals(List.of(503), statuses);
    assertTrue(peer.fakeMemory(MemoryLimits.TOKENS).lists() <= Math.min(allowedReads, 500));
  }
}
