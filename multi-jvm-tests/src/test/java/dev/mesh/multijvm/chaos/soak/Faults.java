package dev.mesh.multijvm.chaos.soak;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.multijvm.chaos.soak.SoakMesh.Peer;
import dev.mesh.multijvm.support.TestFolders;
import dev.mesh.multijvm.support.Voters;
import dev.mesh.testkit.ChildJvm;
import dev.mesh.testkit.LinkQuality;
import dev.mesh.testkit.TestClient;
import dev.mesh.testkit.TestPeer;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Injects the faults of a run. The seed decides their order, their victims and their variants. Peer
 * 0 is never a victim, and the elders suffer only faults that need no restart. Used by one thread.
 */
final class Faults {
  private static final List<Long> CLOCK_JUMPS_SECONDS =
      List.of(-86_400L, -3_600L, -30L, 30L, 3_600L, 31_536_000L);

  private static final long FAST = 12_500_000;
  private static final LinkQuality FAR = new LinkQuality(Duration.ofMillis(35), FAST, 0);
  private static final List<LinkQuality> SLOW_LINKS =
      List.of(
          new LinkQuality(Duration.ofMillis(250), FAST, 0), new LinkQuality(FAR.delay(), 8_000, 0));
  private static final List<LinkQuality> LOSSY_LINKS =
      List.of(new LinkQuality(FAR.delay(), FAST, 0.05), new LinkQuality(FAR.delay(), FAST, 0.4));

  private final SoakMesh mesh;
  private final Backlog backlog;
  private final Findings findings;
  private final Random random;
  private final Deque<Kind> deck = new ArrayDeque<>();

  /** The kinds of faults, each with the lowest number of its victims. */
  enum Kind {
    KILL(SoakMesh.ELDERS),
    FREEZE(1),
    CUT(1),
    SLOW_LINK(1),
    LOSSY_LINK(1),
    LONG_ABSENCE(SoakMesh.ELDERS),
    CLOCK_JUMP(1),
    NEW_ADDRESS(SoakMesh.ELDERS),
    REPLACED_DISK(SoakMesh.ELDERS),
    FULL_DISK(SoakMesh.ELDERS),
    JOIN_AND_LEAVE(SoakMesh.ELDERS);

    private final int firstVictim;

    Kind(int firstVictim) {
      this.firstVictim = firstVictim;
    }
  }

  /** A fault to come. It affects the first of the victims, and in some variants further ones. */
  record Plan(Kind kind, List<Integer> victims) {}

  /**
   * A fault that is active.
   *
   * @param healthy the peers that must accept writes during the fault
   */
  record Injected(String description, List<Integer> healthy, Findings.Work repair) {}

  Faults(SoakMesh mesh, Findings findings, Backlog backlog, long seed) {
    this.backlog = backlog;
    this.mesh = mesh;
    this.findings = findings;
    this.random = new Random(seed);
  }

  /** Returns the next fault. Every kind comes once before any kind comes again. */
  Plan next() {
    if (deck.isEmpty()) {
      deck.addAll(shuffled(List.of(Kind.values())));
    }
    Kind kind = deck.remove();
    return new Plan(
        kind, shuffled(IntStream.range(kind.firstVictim, SoakMesh.PEERS).boxed().toList()));
  }

  private <T> List<T> shuffled(List<T> items) {
    List<T> copy = new ArrayList<>(items);
    Collections.shuffle(copy, random);
    return copy;
  }

  Injected inject(Plan plan) throws IOException, InterruptedException {
    int victim = plan.victims().get(0);
    return switch (plan.kind()) {
      case KILL -> kill(plan.victims().subList(0, 1 + random.nextInt(2)));
      case FREEZE -> freeze(plan.victims().subList(0, 1 + random.nextInt(2)));
      case CUT -> cut(plan.victims());
      case SLOW_LINK -> degrade(victim, SLOW_LINKS);
      case LOSSY_LINK -> degrade(victim, LOSSY_LINKS);
      case LONG_ABSENCE -> outrun(plan.victims());
      case CLOCK_JUMP -> jumpClock(mesh.peer(victim));
      case NEW_ADDRESS -> move(victim);
      case REPLACED_DISK -> replaceDisk(victim);
      case FULL_DISK -> fillDisk(victim);
      case JOIN_AND_LEAVE -> joinAndLeave(victim);
    };
  }

  private Injected kill(List<Integer> victims) {
    victims.forEach(victim -> mesh.peer(victim).process().kill());
    return new Injected(
        names(victims) + " killed",
        without(victims),
        () -> {
          for (int victim : victims) {
            mesh.start(mesh.peer(victim));
          }
        });
  }

  private Injected freeze(List<Integer> victims) {
    victims.forEach(victim -> mesh.peer(victim).process().freeze());
    return new Injected(
        names(victims) + " frozen",
        without(victims),
        () -> victims.forEach(victim -> mesh.peer(victim).process().resume()));
  }

  private Injected cut(List<Integer> victims) {
    List<Integer> one = victims.subList(0, 1);
    List<Integer> two = victims.subList(0, 2);
    return switch (random.nextInt(4)) {
      case 0 -> cutOff(one);
      case 1 -> cutOff(two);
      case 2 -> {
        mesh.cut(one, victims.subList(1, 2));
        yield new Injected("the link of " + names(two) + " cut", without(two), mesh::heal);
      }
      default -> {
        List<Integer> twoMore = victims.subList(2, 4);
        cutOff(two);
        cutOff(twoMore);
        yield new Injected(
            names(two) + " and " + names(twoMore) + " cut off", List.of(), mesh::heal);
      }
    };
  }

  private Injected cutOff(List<Integer> victims) {
    mesh.cut(victims, without(victims));
    return new Injected(names(victims) + " cut off", without(victims), mesh::heal);
  }

  private Injected degrade(int victim, List<LinkQuality> variants) {
    LinkQuality quality = variants.get(random.nextInt(variants.size()));
    mesh.degrade(victim, quality);
    return new Injected(
        mesh.peer(victim).name() + " behind " + quality, without(List.of(victim)), mesh::heal);
  }

  /**
   * Kills a replica of the ledger until the log has moved on. The peer returns over a long link.
   */
  private Injected outrun(List<Integer> victims) throws IOException {
    Set<String> voters = mesh.peer(0).process().client().voters().get(ledger());
    int victim =
        victims.stream()
            .filter(it -> voters.contains(mesh.peer(it).process().client().id()))
            .findFirst()
            .orElseThrow();
    Injected killed = kill(List.of(victim));
    backlog.renew();
    long before = snapshotsReceived(victim);
    return new Injected(
        killed.description() + " while the backlog is renewed",
        killed.healthy(),
        () -> {
          mesh.degrade(victim, FAR);
          try {
            killed.repair().run();
            mesh.awaitHealthy();
            findings.count("snapshots after a long absence", snapshotsReceived(victim) - before);
          } finally {
            mesh.heal();
          }
        });
  }

  private int ledger() {
    JsonNode groups = mesh.peer(0).process().client().get("/v1/consensus").body();
    return groups.findParents("name").stream()
        .filter(it -> it.path("name").asText().equals("$tasks"))
        .findFirst()
        .orElseThrow()
        .path("group")
        .asInt();
  }

  private long snapshotsReceived(int peer) throws IOException {

    return Files.readAllLines(mesh.peer(peer).log()).stream()
        .filter(it -> it.contains("receives a snapshot"))
        .count();
  }

  private Injected jumpClock(Peer peer) throws IOException {
    long seconds = CLOCK_JUMPS_SECONDS.get(random.nextInt(CLOCK_JUMPS_SECONDS.size()));
    peer.machine().setClock(seconds);
    return new Injected(
        "the clock of %s off by %+d s".formatted(peer.name(), seconds),
        without(List.of()),
        () -> {
          try {
            awaitClockWarning(peer);
          } finally {
            peer.machine().setClock(0);
          }
        });
  }

  /** Makes sure that the jump has reached the peer. */
  private void awaitClockWarning(Peer peer) {
    TestClient observer = mesh.peer(0).process().client();
    await("a warning about the clock of " + peer.name())
        .atMost(TestPeer.TIMEOUT)
        .pollInterval(Duration.ofSeconds(1))
        .until(
            () -> observer.get("/v1/status").body().path("warnings").toString(),
            warnings -> warnings.contains("the clock of " + peer.name() + "-"));
  }

  private Injected move(int victim) {
    Peer peer = mesh.peer(victim);
    Injected killed = kill(List.of(victim));
    mesh.move(peer);
    return new Injected(
        killed.description() + " and moved to " + mesh.hostAddress(peer),
        killed.healthy(),
        killed.repair());
  }

  private Injected replaceDisk(int victim) {
    Peer peer = mesh.peer(victim);
    String lost = peer.process().client().id();
    Injected killed = kill(List.of(victim));
    TestFolders.delete(peer.machine().data());
    return new Injected(
        lost + " killed and its data deleted",
        killed.healthy(),
        () -> {
          killed.repair().run();
          peer.process().awaitHealth("ok");
          Voters.awaitReplaced(mesh.peer(0).process().client(), lost, SoakMesh.PEERS);
        });
  }

  /** Fills a disk into the peer's reserve, or to the last block. */
  private Injected fillDisk(int victim) throws IOException {
    Peer peer = mesh.peer(victim);
    long freeBytes = random.nextBoolean() ? SoakMesh.MAX_LOG_BYTES : 0;
    peer.machine().fillDisk(freeBytes);
    findings.attempt("the full disk", () -> peer.process().awaitHealth("read-only"));
    return new Injected(
        "the disk of %s filled to the last %d bytes".formatted(peer.name(), freeBytes),
        without(List.of(victim)),
        () -> {
          peer.machine().freeDisk();
          if (freeBytes == 0 && !peer.process().jvm().isAlive()) {
            findings.note(peer.name() + " has stopped after a failed write, and is started again");
            mesh.start(peer);
          }
        });
  }

  private Injected joinAndLeave(int victim) throws IOException, InterruptedException {
    Peer leaving = mesh.peer(victim);
    Peer joining = mesh.newPeer(0);
    mesh.start(joining);
    return new Injected(
        joining.name() + " joins, and then " + leaving.name() + " leaves",
        without(List.of()),
        () -> {
          joining.process().awaitHealth("ok");
          String id = leaving.process().client().id();
          mesh.peer(0).process().client().leave(id);
          try {
            ChildJvm jvm = leaving.process().jvm();
            assertEquals(0, jvm.awaitExit(TestPeer.TIMEOUT.multipliedBy(2)), jvm::logTail);
          } finally {
            mesh.replace(victim, joining);
          }
        });
  }

  private List<String> names(List<Integer> peers) {
    return peers.stream().map(peer -> mesh.peer(peer).name()).toList();
  }

  private static List<Integer> without(List<Integer> victims) {
    return IntStream.range(0, SoakMesh.PEERS).filter(i -> !victims.contains(i)).boxed().toList();
  }
}
