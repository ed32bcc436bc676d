package dev.mesh.persistence.machine.directory;

import static dev.mesh.persistence.machine.directory.DirectoryRules.done;
import static dev.mesh.persistence.machine.directory.DirectoryRules.refused;
import static dev.mesh.persistence.machine.directory.DirectoryRules.unknownPeer;

import dev.mesh.persistence.machine.directory.DirectoryRules.Outcome;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.leaders.LeaderPolicy;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/** The part of the {@link DirectoryRules} that changes the {@link LeaderPolicy}. */
final class LeaderRules {
  private LeaderRules() {}

  static Outcome apply(DirectoryCommand.ForLeaders command, Directory now) {
    if (!now.levels().has(Behaviour.LEADER_POLICY)) {
      return refused(
          now,
          "a choice of leaders needs feature level "
              + Behaviour.LEADER_POLICY.level()
              + "; finish the upgrade first");
    } else if (command instanceof DirectoryCommand.PinLeader it) {
      return pin(it, now);
    } else if (command instanceof DirectoryCommand.PreferZone it) {
      return prefer(it.zone(), now);
    } else if (command instanceof DirectoryCommand.AvoidPeer it) {
      return now.peers().containsKey(it.peer())
          ? put(now.leaders().withWeakness(it.peer(), it.weakness()), now)
          : unknownPeer(it.peer(), now);
    }
    throw new IllegalStateException("no rule for " + command);
  }

  private static Outcome pin(DirectoryCommand.PinLeader pin, Directory now) {
    if (!now.groups().containsKey(pin.group())) {
      return refused(now, pin.group().describe() + " does not exist");
    } else if (pin.peer().isPresent() && !now.peers().containsKey(pin.peer().get())) {
      return unknownPeer(pin.peer().get(), now);
    }
    return put(now.leaders().withPin(pin.group(), pin.peer(), now::isDrained), now);
  }

  private static Outcome prefer(Optional<String> zone, Directory now) {
    SortedSet<String> zones = new TreeSet<>(now.ringZones().values());
    zones.removeIf(it -> it.isEmpty() || Directory.isWitness(it));
    return zone.isEmpty() || zones.contains(zone.get())
        ? put(now.leaders().withPreferredZone(zone), now)
        : refused(
            now,
            "no peer that can lead is in the zone '%s'; the zones are %s"
                .formatted(zone.get(), zones));
  }

  /** Removes the pin of a group that the pinned peer no longer holds. */
  static Outcome dropStalePin(GroupId group, Directory now) {
    return now.leaders().pinned(group).stream()
            .allMatch(now.groups().get(group).members()::isMember)
        ? done(now)
        : put(now.leaders().withPin(group, Optional.empty(), now::isDrained), now);
  }

  private static Outcome put(LeaderPolicy policy, Directory now) {
    return done(policy.equals(now.leaders()) ? now : now.next(policy));
  }
}
