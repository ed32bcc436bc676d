package dev.mesh.protocols.directory;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.FeatureLevels.Report;
import java.util.Optional;

/**
 * One peer's part in raising the {@link FeatureLevels feature level}. For each newer directory, the
 * peer does three things in this order:
 *
 * <ol>
 *   <li>It stops if there is an {@link #objection}.
 *   <li>It writes the directory and then the {@link #promise} to its data folder.
 *   <li>It proposes the {@link #report} to group 0, until none is due.
 * </ol>
 */
public record BuildReporter(PeerId self, Build build) {
  /**
   * Returns why this peer must not run with its build, and what to do; empty if it may.
   *
   * @param promised the level that the peer's folder has promised
   */
  public Optional<String> objection(Directory directory, int promised) {
    int level = directory.levels().current();
    if (!build.supports(level)) {
      return build.objection(level).map(why -> "this peer cannot work in its mesh: " + why);
    } else if (promised > build.maxLevel()) {
      return Optional.of(
          ("this peer has agreed to raise its mesh to feature level %d, and build %s supports"
                  + " levels up to %d; start the newer build again; if 'mesh upgrade --hold' then"
                  + " still shows level %d, you can go back")
              .formatted(promised, build.version(), build.maxLevel(), level));
    }
    return Optional.empty();
  }

  /** Returns the level that every later build on this peer's folder must support. */
  public int promise(Directory directory) {
    FeatureLevels levels = directory.levels();
    return canConfirm(levels) ? levels.raise().target() : levels.current();
  }

  /** Returns the report that the directory lacks; empty if it lacks none. */
  public Optional<Report> report(Directory directory) {
    FeatureLevels levels = directory.levels();
    boolean isRegistered = directory.isFounded() && directory.peers().containsKey(self);
    boolean confirms = canConfirm(levels) && !levels.raise().confirmed().contains(self);
    return isRegistered && (confirms || !build.equals(levels.builds().get(self)))
        ? Optional.of(new Report(self, build, confirms ? levels.raise().round() : Report.NO_ROUND))
        : Optional.empty();
  }

  private boolean canConfirm(FeatureLevels levels) {
    return levels.isRising() && build.supports(levels.raise().target());
  }
}
