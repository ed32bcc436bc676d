package dev.mesh.cli.node;

import dev.mesh.persistence.machine.SnapshotReader;
import dev.mesh.persistence.machine.SnapshotWriter;
import dev.mesh.persistence.machine.StateMachine;
import dev.mesh.persistence.machine.directory.FeatureGate;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Build;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.actor.ExtensionIdProvider;

/**
 * A Pekko extension that makes a peer run the next build. That build supports one more feature
 * level than this program, and knows one more command.
 */
public final class NextBuild extends AbstractExtensionId<NextBuild>
    implements ExtensionIdProvider, Extension {
  static final String SETTINGS = "pekko.extensions = [%s]".formatted(NextBuild.class.getName());
  static final int LEVEL = FeatureGate.THIS_BUILD.maxLevel() + 1;

  /** A command for a sliced group. The machines of this program cannot read it. */
  static final Bytes COMMAND = Bytes.wrap(new byte[] {(byte) 0xF1});

  /** What the replicas of all peers have answered to {@link #COMMAND}. */
  static final Queue<String> ANSWERS = new ConcurrentLinkedQueue<>();

  @Override
  public NextBuild lookup() {
    return this;
  }

  @Override
  public NextBuild createExtension(ExtendedActorSystem system) {
    Build next = new Build("next", FeatureGate.THIS_BUILD.minLevel(), LEVEL);
    FeatureGate.get(system).imitate(next, Machine::new);
    return this;
  }

  private record Machine(StateMachine earlier) implements StateMachine {
    @Override
    public List<Bytes> apply(long index, int level, List<Bytes> commands) {
      Iterator<Bytes> others =
          apply(index, commands.stream().filter(it -> !it.equals(COMMAND)).toList()).iterator();
      List<Bytes> answers = new ArrayList<>();
      for (Bytes command : commands) {
        answers.add(command.equals(COMMAND) ? applyNewCommand(level) : others.next());
      }
      return answers;
    }

    private Bytes applyNewCommand(int level) {
      String answer = level >= LEVEL ? "done" : "refused";
      ANSWERS.add(answer);
      return Bytes.utf8(answer);
    }

    @Override
    public List<Bytes> apply(long index, List<Bytes> commands) {
      return earlier.apply(index, commands);
    }

    @Override
    public long appliedIndex() {
      return earlier.appliedIndex();
    }

    @Override
    public Bytes snapshotMetadata() {
      return earlier.snapshotMetadata();
    }

    @Override
    public void advance(long index) {
      earlier.advance(index);
    }

    @Override
    public CompletionStage<Void> whenWritable() {
      return earlier.whenWritable();
    }

    @Override
    public CompletionStage<Bytes> query(Bytes query) {
      return earlier.query(query);
    }

    @Override
    public SnapshotReader openSnapshot() {
      return earlier.openSnapshot();
    }

    @Override
    public SnapshotWriter beginInstall() {
      return earlier.beginInstall();
    }
  }
}
