package dev.mesh.operator;

import dev.mesh.client.operator.GroupInfo;
import dev.mesh.client.operator.Leaders;
import dev.mesh.events.Offence;
import dev.mesh.groups.admin.GroupOverview;
import dev.mesh.peer.operations.LeaderWarnings;
import dev.mesh.peer.status.PbftOverview;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.leaders.LeaderPolicy;
import dev.mesh.protocols.leaders.Weakness;
import dev.mesh.protocols.pbft.PbftStatus;
import dev.mesh.protocols.pbft.message.Digests;
import dev.mesh.protocols.pbft.message.StatusReport;
import dev.mesh.protocols.raft.FollowerStatus;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/** Shows the replication groups as operators see them. */
final class GroupViews {
  private static final Optional<Long> NONE = Optional.empty();

  private GroupViews() {}

  static List<GroupInfo> all(List<GroupOverview> raft, PbftOverview pbft) {
    List<GroupInfo> all = new ArrayList<>(raft.stream().map(GroupViews::raft).toList());
    Set<PeerId> faulty = pbft.evidence().knownFaulty();
    pbft.running().forEach((name, status) -> all.add(pbft(name, status, faulty)));
    return all;
  }

  static GroupInfo raft(GroupOverview group) {
    return new GroupInfo(
        number(group.group()),
        Optional.of(group.name()).filter(name -> !name.isEmpty()),
        GroupInfo.RAFT,
        group.leader().map(PeerId::value),
        boxed(group.term()),
        Optional.empty(),
        NONE,
        NONE,
        boxed(group.commit()),
        boxed(group.applied()),
        boxed(group.lag()),
        NONE,
        NONE,
        Optional.empty(),
        group.members().stream().map(GroupViews::member).toList());
  }

  private static GroupInfo.Member member(GroupOverview.Member member) {
    Optional<FollowerStatus> follower = member.follower();
    return new GroupInfo.Member(
        member.peer().value(),
        member.role().map(GroupViews::text),
        member.voter(),
        member.reachable(),
        Optional.empty(),
        boxed(member.match()),
        boxed(member.applied()),
        boxed(member.lag()),
        follower.flatMap(FollowerStatus::lag).flatMap(it -> boxed(it.millis())),
        follower
            .flatMap(FollowerStatus::snapshot)
            .map(it -> new GroupInfo.Snapshot(it.sentBytes(), it.percent())));
  }

  static GroupInfo pbft(String name, PbftStatus status, Set<PeerId> faulty) {
    StatusReport own = status.own();
    return new GroupInfo(
        Digests.hex(status.group().groupId()),
        Optional.of(name),
        GroupInfo.PBFT,
        Optional.empty(),
        NONE,
        status.primary().map(PeerId::value),
        Optional.of(own.view()),
        Optional.of(own.view()),
        Optional.of(own.committed()),
        Optional.of(own.executed()),
        NONE,
        Optional.of(own.stable()),
        Optional.of(Math.max(0L, status.tolerance(faulty))),
        Optional.of(status.tolerance(Set.of()) >= 0),
        status.group().replicas().stream().map(it -> replica(it, status, faulty)).toList());
  }

  private static GroupInfo.Member replica(PeerId peer, PbftStatus status, Set<PeerId> faulty) {
    Optional<StatusReport> report = Optional.ofNullable(status.reports().get(peer));
    return new GroupInfo.Member(
        peer.value(),
        Optional.of(status.primary().equals(Optional.of(peer)) ? "primary" : "backup"),
        report.flatMap(StatusReport::recovery).isEmpty(),
        report.isPresent(),
        Optional.of(faulty.contains(peer)),
        NONE,
        report.map(StatusReport::executed),
        NONE,
        NONE,
        Optional.empty());
  }

  static GroupInfo.Evidence evidence(Offence.Sighting sighting) {
    Offence offence = sighting.offence();
    return new GroupInfo.Evidence(
        text(offence.kind()),
        offence.accused().value(),
        sighting.reporter().value(),
        sighting.time().truncatedTo(ChronoUnit.SECONDS),
        sighting.isVerified(),
        offence.detail(),
        offence.proof());
  }

  static Leaders leaders(Directory directory) {
    LeaderPolicy policy = directory.leaders();
    List<Leaders.Pin> pins = new ArrayList<>();
    for (var pin : policy.pins().entrySet()) {
      boolean isSuspended = policy.isSuspended(pin.getValue(), directory::isDrained);
      pins.add(new Leaders.Pin(number(pin.getKey()), pin.getValue().peer().value(), isSuspended));
    }
    List<Leaders.Avoided> avoided = new ArrayList<>();
    for (PeerId peer : directory.peers().keySet()) {
      Weakness weakness = policy.avoided().get(peer);
      if (weakness != null) {
        String message = LeaderWarnings.describe(peer, weakness);
        avoided.add(new Leaders.Avoided(peer.value(), text(weakness.kind()), message));
      } else if (directory.isDrainedOfLeaders(peer)) {
        avoided.add(new Leaders.Avoided(peer.value(), "drained", peer + " is drained or leaving"));
      }
    }
    return new Leaders(policy.preferredZone(), pins, avoided);
  }

  private static Optional<Long> boxed(OptionalLong value) {
    return value.stream().boxed().findAny();
  }

  static String number(GroupId group) {
    return Integer.toString(group.value());
  }

  static String text(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }
}
