package dev.mesh.persistence.machine.directory;

import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.Directory.GroupEntry;
import dev.mesh.protocols.directory.Directory.PeerEntry;
import dev.mesh.protocols.directory.Directory.PeerStatus;
import dev.mesh.protocols.directory.Discard;
import dev.mesh.protocols.directory.FeatureLevels;
import dev.mesh.protocols.directory.ForgetImpact;
import dev.mesh.protocols.directory.MeshSeal;
import dev.mesh.protocols.directory.ReplicaPlacement;
import dev.mesh.protocols.directory.Ring;
import dev.mesh.protocols.raft.log.Membership;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * The rules of the directory: what each {@link DirectoryCommand} changes and when it is refused. A
 * rule depends only on the directory and the command, and its limits are constants, so that all
 * replicas give the same answer.
 */
final class DirectoryRules {
  /** The largest number of registered peers. */
  static final int MAX_PEERS = 1000;

  /** The largest number of groups of all kinds. Every peer holds the whole directory in memory. */
  static final int MAX_GROUPS = 4096;

  private static final int MAX_TEXT_LENGTH = 255;
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9._/-]{1,100}");

  /** The directory after a command, and the answer to the command. */
  record Outcome(Directory directory, DirectoryAnswer answer) {}

  private DirectoryRules() {}

  static Outcome apply(DirectoryCommand command, Directory now) {
    if (command instanceof DirectoryCommand.FoundMesh it) {
      return foundMesh(it, now);
    } else if (!now.isFounded()) {
      return refused(now, "the mesh is not founded yet; try again later");
    } else if (command instanceof DirectoryCommand.Register it) {
      return register(it, now);
    } else if (command instanceof DirectoryCommand.Stamp it) {
      return stamp(it, now);
    } else if (command instanceof DirectoryCommand.Leave it) {
      return leave(it, now);
    } else if (command instanceof DirectoryCommand.Drain it) {
      return drain(it, now);
    } else if (command instanceof DirectoryCommand.Forget it) {
      return forget(it, now);
    } else if (command instanceof DirectoryCommand.Remove it) {
      return remove(it, now);
    } else if (command instanceof DirectoryCommand.MembersChanged it) {
      return membersChanged(it, now);
    } else if (command instanceof DirectoryCommand.CreateGroup it) {
      return createGroup(it, now);
    } else if (command instanceof DirectoryCommand.ReportBuild it) {
      return reportBuild(it.report(), now);
    } else if (command instanceof DirectoryCommand.HoldLevel it) {
      return put(now.levels().withHold(it.held(), now.peers().keySet()), now);
    } else if (command instanceof DirectoryCommand.DiscardTask it) {
      return discard(it.discard(), now);
    } else if (command instanceof DirectoryCommand.SealMesh it) {
      return seal(it.stage(), now);
    } else if (command instanceof DirectoryCommand.ForLeaders it) {
      return LeaderRules.apply(it, now);
    }
    throw new IllegalStateException("no rule for " + command);
  }

  private static Outcome foundMesh(DirectoryCommand.FoundMesh found, Directory now) {
    Directory first = found.directory();
    if (now.isFounded()) {
      return first.slicedGroups() == now.slicedGroups()
          ? done(now)
          : refused(
              now,
              "the mesh was founded with %s sliced Raft groups, not with %s"
                  .formatted(now.slicedGroups(), first.slicedGroups()));
    } else if (!isValidStart(first)) {
      return refused(
          now,
          "a mesh cannot be founded with %s peers, %s sliced Raft groups and the groups %s"
              .formatted(first.peers().size(), first.slicedGroups(), first.groups().keySet()));
    }
    return done(
        new Directory(
            1,
            first.slicedGroups(),
            first.peers(),
            first.groups(),
            first.levels(),
            first.ledgerReplicas()));
  }

  private static boolean isValidStart(Directory first) {
    // A restored mesh also has named groups, with gaps where it had more ledgers.
    int required = first.slicedGroups() + 2;
    return first.slicedGroups() >= 1
        && first.groups().keySet().stream().filter(it -> it.value() < required).count() == required
        && first.groups().size() <= MAX_GROUPS
        && first.peers().size() <= MAX_PEERS;
  }

  private static Outcome register(DirectoryCommand.Register register, Directory now) {
    PeerId peer = register.peer();
    PeerEntry known = now.peers().get(peer);
    if (register.address().length() > MAX_TEXT_LENGTH
        || register.zone().length() > MAX_TEXT_LENGTH) {
      return refused(
          now,
          "address or zone of %s is longer than %s characters".formatted(peer, MAX_TEXT_LENGTH));
    } else if (known != null) {
      return put(
          peer,
          new PeerEntry(register.address(), register.zone(), known.state(), known.stamp()),
          now);
    }
    return registerNew(register, now);
  }

  private static Outcome registerNew(DirectoryCommand.Register register, Directory now) {
    PeerId peer = register.peer();
    SortedMap<PeerId, PeerEntry> peers = new TreeMap<>(now.peers());
    predecessor(register, now).ifPresent(old -> peers.remove(old));
    if (!now.groupsOf(peer).isEmpty()) {
      return refused(
          now,
          "%s was replaced by another peer and is still being removed from the Raft groups %s"
              .formatted(peer, numbers(now.groupsOf(peer))));
    } else if (peers.size() >= MAX_PEERS) {
      return refused(
          now, "the mesh cannot have more than %s peers; remove one first".formatted(MAX_PEERS));
    }
    peers.put(peer, new PeerEntry(register.address(), register.zone(), PeerStatus.ACTIVE));
    return done(next(now, peers, now.groups()));
  }

  /**
   * Returns the registered peer with the same name and address as the new peer. The old peer has
   * lost its disk and is replaced. Its replicas are then removed, as for any peer that is no longer
   * registered.
   */
  private static Optional<PeerId> predecessor(DirectoryCommand.Register register, Directory now) {
    return now.peers().entrySet().stream()
        .filter(known -> known.getKey().name().equals(register.peer().name()))
        .filter(known -> known.getValue().address().equals(register.address()))
        .map(Map.Entry::getKey)
        .findFirst();
  }

  private static Outcome stamp(DirectoryCommand.Stamp stamp, Directory now) {
    PeerId peer = stamp.peer();
    PeerEntry known = now.peers().get(peer);
    if (known == null) {
      return refused(now, peer + " is no longer registered");
    }
    return now.objection(peer, stamp.stamp())
        .map(objection -> refused(now, objection))
        .orElseGet(() ->
            put(
                peer,
                new PeerEntry(known.address(), known.zone(), known.state(), stamp.stamp()),
                now));
  }

  private static Outcome leave(DirectoryCommand.Leave leave, Directory now) {
    PeerId peer = leave.peer();
    PeerEntry known = now.peers().get(peer);
    if (known == null) {
      return unknownPeer(peer, now);
    } else if (now.ringZones().keySet().equals(Set.of(peer))) {
      return refused(
          now, peer + " cannot leave because no other peer stays; to end the mesh, stop the peer");
    }
    return put(peer, known.with(PeerStatus.LEAVING), now);
  }

  private static Outcome drain(DirectoryCommand.Drain drain, Directory now) {
    PeerId peer = drain.peer();
    PeerEntry known = now.peers().get(peer);
    if (known == null) {
      return unknownPeer(peer, now);
    } else if (known.state() == PeerStatus.LEAVING) {
      return drain.drained()
          ? done(now)
          : refused(
              now,
              peer + " is leaving the mesh and gets no more tasks; start another peer instead");
    }
    return put(peer, known.with(drain.drained() ? PeerStatus.DRAINING : PeerStatus.ACTIVE), now);
  }

  static Outcome unknownPeer(PeerId peer, Directory now) {
    return refused(now, "%s is not one of the peers %s".formatted(peer, now.peers().keySet()));
  }

  private static Outcome put(PeerId peer, PeerEntry registered, Directory now) {
    if (registered.equals(now.peers().get(peer))) {
      return done(now);
    }
    SortedMap<PeerId, PeerEntry> peers = new TreeMap<>(now.peers());
    peers.put(peer, registered);
    return done(next(now, peers, now.groups()));
  }

  private static Outcome remove(DirectoryCommand.Remove remove, Directory now) {
    PeerId peer = remove.peer();
    List<GroupId> held = now.groupsOf(peer);
    if (!held.isEmpty()) {
      return refused(
          now,
          "%s is still a member of the Raft groups %s; let it leave first"
              .formatted(peer, numbers(held)));
    } else if (!now.peers().containsKey(peer)) {
      return done(now);
    }
    SortedMap<PeerId, PeerEntry> peers = new TreeMap<>(now.peers());
    peers.remove(peer);
    return done(next(now, peers, now.groups()));
  }

  private static Outcome forget(DirectoryCommand.Forget forget, Directory now) {
    Directory left = now.afterLossOf(forget.peers());
    if (left.peers().equals(now.peers())) {
      return done(now);
    } else if (left.ringZones().isEmpty()) {
      return refused(now, "no active peer would be left without " + forget.peers());
    }
    Ring ring = Ring.of(left.ringZones());
    SortedMap<GroupId, GroupEntry> groups = new TreeMap<>(left.groups());
    List<Discard> discards = new ArrayList<>(now.discards());
    for (GroupId empty : ForgetImpact.of(now, forget.peers()).empty()) {
      String name = groups.get(empty).name();
      groups.put(empty, new GroupEntry(name, Membership.of(ReplicaPlacement.of(empty, ring)), 0));
      discards.removeAll(now.discardsOf(empty)); // the indexes of its log start again
    }
    Directory next = next(now, left.peers(), groups);
    return done(discards.equals(now.discards()) ? next : next.next(discards));
  }

  private static Outcome discard(Discard discard, Directory now) {
    if (!now.levels().has(Behaviour.DISCARDS)) {
      return refused(
          now,
          "a discard needs feature level %s; finish the upgrade first"
              .formatted(Behaviour.DISCARDS.level()));
    } else if (!now.ledgers().contains(discard.ledger())) {
      return refused(now, discard.ledger().describe() + " is not a ledger");
    } else if (now.discards().contains(discard)) {
      return done(now);
    }
    return discard
        .addTo(now.discards())
        .map(all -> done(now.next(all)))
        .orElseGet(() ->
            refused(
                now,
                "%s tasks are discarded already, and their ledgers have not gone on; restart the peers with a corrected build"
                    .formatted(Discard.MAX)));
  }

  private static Outcome seal(MeshSeal.Stage stage, Directory now) {
    if (!now.levels().has(Behaviour.FINAL_BACKUP)) {
      return refused(
          now,
          "a seal needs feature level %s; finish the upgrade first"
              .formatted(Behaviour.FINAL_BACKUP.level()));
    }
    MeshSeal seal = now.seal().after(stage, now.version() + 1);
    return done(seal.equals(now.seal()) ? now : now.next(seal));
  }

  private static Outcome membersChanged(DirectoryCommand.MembersChanged change, Directory now) {
    GroupEntry known = now.groups().get(change.group());
    if (known == null) {
      return refused(now, change.group().describe() + " does not exist");
    } else if (change.index() <= known.membersIndex()) {
      return done(now);
    }
    GroupEntry entry = new GroupEntry(known.name(), change.members(), change.index());
    return LeaderRules.dropStalePin(change.group(), put(change.group(), entry, now).directory());
  }

  private static Outcome createGroup(DirectoryCommand.CreateGroup create, Directory now) {
    String name = create.name();
    Optional<GroupId> known = now.groupNamed(name);
    if (known.isPresent()) {
      return created(known.get(), now);
    } else if (!NAME.matcher(name).matches()) {
      return refused(
          now,
          "the name '%s' of a Raft group must be 1 to 100 letters, digits, '.', '_', '-' or '/'"
              .formatted(name));
    } else if (now.groups().size() >= MAX_GROUPS) {
      return refused(
          now,
          "the mesh cannot have more than %s Raft groups; use an existing one"
              .formatted(MAX_GROUPS));
    }
    GroupId group = new GroupId(now.groups().lastKey().value() + 1);
    List<PeerId> replicas = ReplicaPlacement.of(group, Ring.of(now.ringZones()));
    if (replicas.isEmpty()) {
      return refused(
          now,
          "no peer can hold a new Raft group because all peers are leaving; start another peer");
    }
    GroupEntry entry = new GroupEntry(name, Membership.of(replicas), 0);
    return created(group, put(group, entry, now).directory());
  }

  private static List<Integer> numbers(List<GroupId> groups) {
    return groups.stream().map(GroupId::value).toList();
  }

  private static Outcome created(GroupId group, Directory now) {
    return new Outcome(
        now, new DirectoryAnswer(now.version(), Optional.of(group), Optional.empty()));
  }

  private static Outcome put(GroupId group, GroupEntry entry, Directory now) {
    SortedMap<GroupId, GroupEntry> groups = new TreeMap<>(now.groups());
    groups.put(group, entry);
    return done(next(now, now.peers(), groups));
  }

  private static Outcome reportBuild(FeatureLevels.Report report, Directory now) {
    return now.peers().containsKey(report.peer())
        ? put(now.levels().afterReport(report, now.peers().keySet()), now)
        : unknownPeer(report.peer(), now);
  }

  private static Outcome put(FeatureLevels levels, Directory now) {
    return levels.equals(now.levels())
        ? done(now)
        : done(now.next(now.peers(), now.groups(), levels));
  }

  private static Directory next(
      Directory now, SortedMap<PeerId, PeerEntry> peers, SortedMap<GroupId, GroupEntry> groups) {
    FeatureLevels levels = now.levels().withPeers(peers.keySet());
    return now.next(peers, groups, levels);
  }

  static Outcome done(Directory directory) {
    return new Outcome(
        directory, new DirectoryAnswer(directory.version(), Optional.empty(), Optional.empty()));
  }

  static Outcome refused(Directory now, String why) {
    return new Outcome(now, new DirectoryAnswer(now.version(), Optional.empty(), Optional.of(why)));
  }
}
