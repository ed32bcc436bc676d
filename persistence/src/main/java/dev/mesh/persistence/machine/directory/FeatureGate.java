package dev.mesh.persistence.machine.directory;

import dev.mesh.persistence.Extensions;
import dev.mesh.persistence.ReplicatedLogException;
import dev.mesh.persistence.machine.StateMachine;
import dev.mesh.persistence.machine.tasks.TaskMachine;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.directory.FeatureLevels;
import java.util.function.UnaryOperator;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;

/**
 * This peer's build, and the {@link FeatureLevels feature level} as far as this peer knows it. The
 * known level may lag behind the committed one, but is never ahead. A Pekko extension; thread-safe.
 *
 * <p>To add anything that the previous release cannot read, raise {@link #MAX_LEVEL} and gate it:
 *
 * <ul>
 *   <li>A new command, field of a command, kind of message or stored format is used only at the new
 *       level. The proposer or sender asks {@link #level} or calls {@link #require}.
 *   <li>A state machine must not use this class, because replicas learn of a raise at different
 *       times. The leader writes its level into each log entry, and {@link StateMachine#apply(long,
 *       int, java.util.List)} gets that level at every replica.
 *   <li>A new field of a {@code WireMessage} needs no level, if its absence has a meaning.
 * </ul>
 */
public final class FeatureGate implements Extension {
  /** The lowest level at which this program can run. */
  private static final int MIN_LEVEL = Build.BASE_LEVEL;

  /** The highest level that this program supports. */
  private static final int MAX_LEVEL = Build.LATEST_LEVEL;

  /** The build of this program. */
  public static final Build THIS_BUILD = new Build(version(), MIN_LEVEL, MAX_LEVEL);

  private static final AbstractExtensionId<FeatureGate> ID =
      Extensions.classic(system -> new FeatureGate());

  private volatile Build build = THIS_BUILD;
  private volatile UnaryOperator<StateMachine> machines = UnaryOperator.identity();
  private volatile TaskMachine.Rules ledgerRules = TaskMachine.Rules.OWN;
  private volatile int level = MIN_LEVEL;

  private FeatureGate() {}

  public static FeatureGate get(ClassicActorSystemProvider system) {
    return ID.get(system);
  }

  /** Reads the version from the jar, which is an application's own if it merges its libraries. */
  private static String version() {
    String version = FeatureGate.class.getPackage().getImplementationVersion();
    return version == null || version.isEmpty() || version.length() > Build.MAX_VERSION_LENGTH
        ? "unknown"
        : version;
  }

  public Build build() {
    return build;
  }

  public int level() {
    return level;
  }

  /** Sets the level from a newer directory. */
  public void updateLevel(int committed) {
    level = committed;
  }

  /**
   * Checks that this peer may propose a command of a level.
   *
   * @throws ReplicatedLogException with {@code UNAVAILABLE} if the mesh is at a lower level
   */
  public void require(int needed) {
    int known = level;
    if (known < needed) {
      throw new ReplicatedLogException(
          ReplicatedLogException.Reason.UNAVAILABLE,
          ("this needs feature level %d, and the mesh is at level %d; nothing was done: finish the"
                  + " upgrade, see 'mesh upgrade'")
              .formatted(needed, known));
    }
  }

  /**
   * Makes this peer act as another build, to test an upgrade. Call it before the peer starts.
   *
   * @param otherMachines adds that build's commands to the machine of each sliced group
   */
  public void imitate(Build other, UnaryOperator<StateMachine> otherMachines) {
    build = other;
    machines = otherMachines;
  }

  /** Returns the machine itself, unless this peer {@link #imitate imitates} another build. */
  public StateMachine extend(StateMachine machine) {
    return machines.apply(machine);
  }

  /**
   * Gives this peer's ledgers the rules of another build, for a test. Call it before the peer
   * starts.
   */
  public void imitate(TaskMachine.Rules otherRules) {
    ledgerRules = otherRules;
  }

  public TaskMachine.Rules ledgerRules() {
    return ledgerRules;
  }
}
