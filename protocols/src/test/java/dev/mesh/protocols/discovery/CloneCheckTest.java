package dev.mesh.protocols.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.discovery.Discovery.Effect;
import dev.mesh.protocols.discovery.Discovery.Input;
import dev.mesh.protocols.simulation.EventQueue;
import dev.mesh.protocols.simulation.SeededRandom;
import dev.mesh.protocols.simulation.Seeds;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Simulates the start of a copy of c's folder at a new address, beside the running peers. */
class CloneCheckTest {
  private static final int SEEDS = 30;
  private static final long TIMEOUT_MILLIS = 3_000;
  private static final DiscoverySettings SETTINGS =
      new DiscoverySettings("mesh", List.of("a:1", "b:1"), TIMEOUT_MILLIS);
  private static final long TICK_MILLIS = SETTINGS.tick(false).toMillis();

  private static final Contact A = new Contact(new PeerId("a"), 1, "a:1");
  private static final Contact B = new Contact(new PeerId("b"), 1, "b:1");
  private static final Contact C = new Contact(new PeerId("c"), 1, "c:1");
  private static final Contact COPY = new Contact(C.peer(), 9, "copy:1");
  private static final FoundedMesh MESH =
      FoundedMesh.by(FoundingSet.of(List.of(A.peer(), B.peer(), C.peer())));
  private static final CloneCheck.LastRun LAST_RUN =
      new CloneCheck.LastRun(C.address(), MESH, List.of(A, B));

  @Test
  void aCloneStopsAndNobodyFollowsIt() {
    simulate(List.of(A, B, C), run -> assertRefusedBy(C, run));
  }

  @Test
  void aCloneFindsAnOriginalThatHasMovedSinceTheCopy() {
    Contact moved = new Contact(C.peer(), 2, "moved:1");
    simulate(List.of(A, B, moved), run -> assertRefusedBy(moved, run));
  }

  @Test
  void aPeerThatWasKilledStartsAtItsNewAddress() {
    simulate(List.of(A, B), CloneCheckTest::assertPassed);
  }

  @Test
  void anotherPeerAtTheFormerAddressIsNoOriginal() {
    simulate(List.of(A, new Contact(B.peer(), 2, C.address())), CloneCheckTest::assertPassed);
  }

  @Test
  void theFirstPeerOfAMeshThatHasMovedStarts() {
    simulate(List.of(), CloneCheckTest::assertPassed);
  }

  @Test
  void onlyANewAddressInAMeshOfSeveralNeedsTheCheck() {
    assertTrue(LAST_RUN.needsCheck(COPY.address()));
    assertFalse(LAST_RUN.needsCheck(C.address()));
    assertFalse(new CloneCheck.LastRun(C.address(), MESH, List.of()).needsCheck(COPY.address()));
  }

  private static void assertRefusedBy(Contact original, Run run) {
    assertTrue(run.check.refusal().orElseThrow().contains("runs at " + original.address()));
    assertTrue(run.running.get(A.address()).contacts().contains(original));
    assertTrue(run.running.get(B.address()).contacts().contains(original));
  }

  private static void assertPassed(Run run) {
    assertEquals(Optional.empty(), run.check.refusal());
    assertTrue(run.check.hasPassed(run.time.now()));
  }

  private static void simulate(List<Contact> running, Consumer<Run> assertions) {
    Seeds.run(
        SEEDS,
        seed -> {
          Run run = new Run(seed, running);
          assertions.accept(run);
          return run.time.now();
        });
  }

  /** One check, over a network that delays and reorders messages and loses 2% of them. */
  private static final class Run {
    private final EventQueue time = new EventQueue();
    private final Map<String, Discovery> running = new TreeMap<>();
    private final SeededRandom draws;
    private final CloneCheck check;

    Run(long seed, List<Contact> peers) {
      draws = new SeededRandom(seed);
      for (Contact peer : peers) {
        Announcement own =
            new Announcement(peer.peer(), 3, Optional.empty(), Optional.empty(), Optional.of(MESH));
        Discovery discovery = new Discovery(peer, SETTINGS, draws, own, List.of(A, B, C));
        running.put(peer.address(), discovery);
        repeat(() -> send(discovery.handle(new Input.Tick(time.now()))));
      }
      time.run(TIMEOUT_MILLIS, () -> false);
      check = new CloneCheck(COPY, LAST_RUN, SETTINGS, draws, time.now());
      repeat(() -> send(check.hellos()));
      time.run(
          time.now() + 2 * TIMEOUT_MILLIS + TICK_MILLIS,
          () -> check.hasPassed(time.now()) || check.refusal().isPresent());
    }

    private void repeat(Runnable action) {
      action.run();
      time.after(TICK_MILLIS, () -> repeat(action));
    }

    private void send(List<? extends Effect> effects) {
      for (Effect effect : effects) {
        if (effect instanceof Effect.SendHello it && !draws.chance(2)) {
          time.after(draws.between(0, 200), () -> deliver(it));
        }
      }
    }

    private void deliver(Effect.SendHello sent) {
      Discovery there = running.get(sent.address());
      if (there != null) {
        send(there.handle(new Input.HelloReceived(time.now(), sent.hello())));
      } else if (sent.address().equals(COPY.address())) {
        check.onHello(sent.hello(), time.now());
      }
    }
  }
}
