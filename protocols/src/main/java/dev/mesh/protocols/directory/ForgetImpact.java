package dev.mesh.protocols.directory;

import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.Quorum;
import dev.mesh.protocols.directory.Directory.GroupEntry;
import dev.mesh.protocols.raft.log.Membership;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * The data that {@code mesh forget} may lose. An operator uses this command after a disaster: the
 * majority of the peers will never return, and the remaining peers go on alone (in etcd: {@code
 * --force-new-cluster}).
 *
 * @param incomplete the groups that keep some of their voters, but no majority: the last writes may
 *     be lost
 * @param empty the groups that keep no voter: all their data is lost
 */
public record ForgetImpact(List<GroupId> incomplete, List<GroupId> empty) {

  /** Returns what the mesh loses if the {@code forgotten} peers never return. */
  public static ForgetImpact of(Directory directory, Collection<PeerId> forgotten) {
    Predicate<Membership> isEmpty = members -> members.afterLossOf(forgotten).voters().isEmpty();
    Predicate<Membership> isReduced = members -> !members.afterLossOf(forgotten).equals(members);
    return new ForgetImpact(
        groups(directory, isReduced.and(isEmpty.negate())), groups(directory, isEmpty));
  }

  private static List<GroupId> groups(Directory directory, Predicate<Membership> condition) {
    return directory.groups().entrySet().stream()
        .filter(group -> condition.test(members(group)))
        .map(Map.Entry::getKey)
        .toList();
  }

  private static Membership members(Map.Entry<GroupId, GroupEntry> group) {
    return group.getValue().members();
  }

  /**
   * Returns why the mesh must not forget these peers; empty if it may.
   *
   * @param self the peer that received the command
   * @param forgotten the registered peers to forget
   * @param answering the peers that answer {@code self}
   */
  public static Optional<String> refusalReason(
      Directory directory, PeerId self, Set<PeerId> forgotten, Set<PeerId> answering) {
    Set<PeerId> running = new TreeSet<>(answering);
    running.add(self);
    running.retainAll(directory.peers().keySet());
    Set<PeerId> runningForgotten = new TreeSet<>(forgotten);
    runningForgotten.retainAll(running);
    if (!runningForgotten.isEmpty()) {
      return Optional.of(
          "%s still running; forget only peers whose machines will never return"
              .formatted(runningForgotten + (runningForgotten.size() == 1 ? " is" : " are")));
    } else if (Quorum.isMajority(running.size(), directory.peers().size())) {
      return Optional.of(
          "%d of %d peers are running, which is a majority; remove %s with 'mesh leave', which loses"
                  .formatted(running.size(), directory.peers().size(), new TreeSet<>(forgotten))
              + " no data");
    } else if (of(directory, forgotten).empty().contains(GroupId.META)) {
      return Optional.of(
          "no peer besides %s holds Raft group 0, the directory of the mesh; start a new mesh"
              .formatted(new TreeSet<>(forgotten)));
    }
    return Optional.empty();
  }
}
