package dev.mesh.protocols.pbft;

import static dev.mesh.protocols.pbft.Messages.CLIENT;
import static dev.mesh.protocols.pbft.Messages.GROUP;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.fail;

import dev.mesh.protocols.BinaryReader.MalformedException;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.UnreadableCommandException;
import dev.mesh.protocols.pbft.message.Equivocation;
import dev.mesh.protocols.pbft.message.Limits;
import dev.mesh.protocols.pbft.message.PbftMessage;
import dev.mesh.protocols.pbft.message.Phase;
import dev.mesh.protocols.pbft.message.Request;
import dev.mesh.protocols.pbft.message.SignedVote;
import dev.mesh.protocols.pbft.message.Vote;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a group of four whose replicas run different builds, over a network that loses nothing. */
class MixedBuildsTest {
  private static final int INTERVAL = 4;
  private static final Limits LIMITS = new Limits(INTERVAL, 64);

  /** A machine that lists its commands. Builds differ in what they make of the command "new". */
  private static final class Build implements ClientTable.Machine {
    static final String CANNOT_READ = "";

    private final String meaningOfNew;
    private String state = "";

    Build(String meaningOfNew) {
      this.meaningOfNew = meaningOfNew;
    }

    @Override
    public Bytes execute(PeerId client, Bytes command) {
      String meaning = command.asUtf8().equals("new") ? meaningOfNew : command.asUtf8();
      if (meaning.equals(CANNOT_READ)) {
        throw new MalformedException("the kind is unknown");
      }
      state += meaning;
      return Bytes.utf8(state);
    }

    @Override
    public Bytes snapshot() {
      return Bytes.utf8(state);
    }

    @Override
    public void restore(Bytes snapshot) {
      state = snapshot.asUtf8();
    }
  }

  /** A replica's disk, its running process, and what that process has told the operator. */
  private final class Replica {
    final PeerId id;
    final RecordDisk disk = new RecordDisk();
    final List<Long> divergences = new ArrayList<>();
    Optional<String> stopReason = Optional.empty();
    Build build;
    Pbft core;

    Replica(PeerId id) {
      this.id = id;
    }

    void start(String meaningOfNew) {
      build = new Build(meaningOfNew);
      core = new Pbft(GROUP, LIMITS, new TestKeys(id), new ClientTable(build));
      stopReason = Optional.empty();
      step(() -> core.start(disk.records, OptionalLong.empty()));
    }

    void step(Supplier<List<PbftEffect>> input) {
      try {
        if (stopReason.isEmpty()) {
          input.get().forEach(this::carryOut);
        }
      } catch (UnreadableCommandException e) {
        stopReason = Optional.of(e.getMessage());
      }
    }

    void carryOut(PbftEffect effect) {
      switch (effect) {
        case PbftEffect.Send it -> it.to().forEach(to -> send(id, to, it.message()));
        case PbftEffect.Persist it -> {
          disk.write(it);
          step(() -> core.onPersisted(it.number()));
        }
        case PbftEffect.Diverged it -> divergences.add(it.sequence());
        default -> fail("a correct replica is accused: " + effect);
      }
    }
  }

  private final List<Replica> replicas = GROUP.replicas().stream().map(Replica::new).toList();
  private final Deque<Runnable> network = new ArrayDeque<>();
  private boolean losesCheckpointVotes;
  private long requests;

  private void send(PeerId from, PeerId to, PbftMessage message) {
    boolean isLost =
        losesCheckpointVotes
            && message instanceof SignedVote it
            && it.vote().phase() == Phase.CHECKPOINT;
    if (GROUP.contains(to) && !isLost) {
      Replica receiver = replicas.get(GROUP.replicas().indexOf(to));
      network.add(() -> receiver.step(() -> receiver.core.onMessages(from, List.of(message))));
    }
  }

  private void settle() {
    for (int tick = 0; tick < 5; tick++) {
      replicas.forEach(it -> it.step(it.core::onTick));
      while (!network.isEmpty()) {
        network.remove().run();
      }
    }
  }

  private void start(String... builds) {
    for (int i = 0; i < builds.length; i++) {
      replicas.get(i).start(builds[i]);
    }
  }

  private void run(String command, int times) {
    for (int i = 0; i < times; i++) {
      Request request = Request.sign(GROUP.groupId(), CLIENT, 0, ++requests, Bytes.utf8(command));
      GROUP.replicas().forEach(to -> send(CLIENT.self(), to, request));
      settle();
    }
  }

  /** Runs the command "new", and fills the window. */
  private void runUpToTheHighWatermark() {
    run("new", 1);
    run(".", LIMITS.window() - 1);
  }

  /** Checks that all replicas get beyond the first window, with a state that begins like this. */
  private void assertGoesOnWith(String first) {
    settle();
    run(".", INTERVAL);
    for (Replica replica : replicas) {
      assertEquals(Optional.empty(), replica.stopReason);
      assertEquals(first + ".".repeat((int) requests - 1), replica.build.state);
      assertEquals(requests, replica.core.status().own().stable());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"A", "B", "C"})
  void aGroupThatIsSplitInHalvesGoesOnWithOneBuild(String build) {
    start("A", "A", "B", "B");
    runUpToTheHighWatermark();
    for (Replica replica : replicas) {
      assertEquals(0, replica.core.status().own().stable());
      assertEquals(List.of(4L, 8L), replica.divergences);
    }
    start(build, build, build, build);
    assertGoesOnWith(build);
  }

  @Test
  void onlyTheReplicasWithTheOtherBuildNeedToRestart() {
    start(Build.CANNOT_READ, Build.CANNOT_READ, "B", "B");
    runUpToTheHighWatermark();
    start("B", "B");
    assertGoesOnWith("B");
  }

  @Test
  void anUpgradeKeepsTheVotesThatNobodyDisputes() {
    losesCheckpointVotes = true;
    start("A", "A", "A", "A");
    runUpToTheHighWatermark();
    start("B", "B", "B", "B");
    settle();
    assertEquals("B.......", replicas.get(0).build.state);
    losesCheckpointVotes = false;
    assertGoesOnWith("A");
  }

  @Test
  void aSingleReplicaThatDiffersSaysSoAndTakesTheStateOfTheOthers() {
    start("A", "A", "A", "B");
    runUpToTheHighWatermark();
    assertGoesOnWith("A");
    assertEquals(List.of(), replicas.get(0).divergences);
    assertEquals(List.of(4L), replicas.get(3).divergences);
  }

  @Test
  void aReplicaStopsOnceOthersHaveAppliedWhatItCannotRead() {
    start("A", "A", "A", Build.CANNOT_READ);
    runUpToTheHighWatermark();
    assertEquals(
        Optional.of("it cannot read the command of client at number 1 (the kind is unknown)"),
        replicas.get(3).stopReason);
    replicas.get(3).start("A");
    assertGoesOnWith("A");
  }

  @Test
  void aLyingClientAndALyingReplicaStopNobody() {
    start(Build.CANNOT_READ, Build.CANNOT_READ, Build.CANNOT_READ, "lie");
    runUpToTheHighWatermark();
    assertGoesOnWith("");
    assertEquals(List.of(), replicas.get(0).divergences);
  }

  @Test
  void aReplacedVoteIsNoProofAndCannotBeBroughtBack() {
    LoneReplica backup = new LoneReplica(3);
    IntStream.rangeClosed(1, 128).forEach(it -> backup.from(1, Messages.committed(it, Messages.A)));
    Vote own = backup.votes(Phase.CHECKPOINT).get(0);
    SignedVote old = Messages.signed(0, Messages.vote(Phase.CHECKPOINT, 0, 128, Messages.B));
    SignedVote next = Messages.signed(0, own);
    assertFalse(new Equivocation(GROUP.groupId(), old, next).isProven(CLIENT));
    backup.from(0, old, next);
    backup.from(2, old);
    backup.votesFrom(own, 1);
    assertEquals(128, backup.report().stable());
  }
}
