package dev.mesh.operator;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mesh.events.Offence;
import dev.mesh.groups.admin.GroupOverview;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.PbftStatus;
import dev.mesh.protocols.pbft.message.ReplicaSet;
import dev.mesh.protocols.pbft.message.StatusReport;
import dev.mesh.protocols.raft.FollowerStatus;
import dev.mesh.wire.Wire;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Holds the JSON of groups that a healthy mesh does not have. All numbers differ. */
class GroupViewsTest {
  private static final List<PeerId> PEERS = Stream.of("a", "b", "c", "d").map(PeerId::new).toList();

  private static void assertJson(String expected, Record view) {
    assertEquals(expected.replaceAll("\\s", "").replace('\'', '"'), Wire.write(view).toString());
  }

  @Test
  void showsAFollowerThatGetsASnapshot() {
    FollowerStatus follower =
        new FollowerStatus(
            1,
            2,
            true,
            false,
            Optional.of(new FollowerStatus.Lag(OptionalLong.of(4), false)),
            Optional.of(new FollowerStatus.Snapshot(5, 6)));
    GroupOverview.Member member =
        new GroupOverview.Member(
            PEERS.get(1),
            Optional.of(GroupOverview.MemberRole.LEARNER),
            false,
            true,
            OptionalLong.of(1),
            OptionalLong.of(2),
            OptionalLong.of(3),
            Optional.empty(),
            Optional.of(follower));
    GroupOverview group =
        new GroupOverview(
            new GroupId(7),
            "words",
            List.of(member),
            Optional.of(PEERS.get(0)),
            OptionalLong.of(8),
            OptionalLong.of(9),
            OptionalLong.of(10),
            OptionalLong.of(11));
    assertJson(
        """
        {'group':'7','name':'words','protocol':'raft','leader':'a','term':8,'commit':9,'applied':10,
         'lag':11,'members':[{'id':'b','role':'learner','voter':false,'reachable':true,'match':1,
           'applied':2,'lag':3,'lagMs':4,'snapshot':{'sentBytes':5,'percent':6}}]}\
        """,
        GroupViews.raft(group));
  }

  @Test
  void showsAPbftGroupWithALiarAndASilentReplica() {
    StatusReport report = new StatusReport(5, true, 6, 7, 9, 8, Optional.empty());
    PbftStatus status =
        new PbftStatus(
            new ReplicaSet(Bytes.utf8("ab"), PEERS),
            report,
            Map.of(PEERS.get(0), report, PEERS.get(1), report, PEERS.get(2), report));
    assertJson(
        """
        {'group':'6162','name':'books','protocol':'pbft','primary':'b','view':5,'viewChanges':5,
         'commit':9,'applied':8,'checkpoint':7,'tolerates':0,'hasQuorum':true,'members':[
          {'id':'a','role':'backup','voter':true,'reachable':true,'faulty':false,'applied':8},
          {'id':'b','role':'primary','voter':true,'reachable':true,'faulty':false,'applied':8},
          {'id':'c','role':'backup','voter':true,'reachable':true,'faulty':true,'applied':8},
          {'id':'d','role':'backup','voter':true,'reachable':false,'faulty':false}]}\
        """,
        GroupViews.pbft("books", status, Set.of(PEERS.get(2))));
  }

  @Test
  void showsEvidenceWithItsProof() {
    Offence offence = new Offence(Offence.Kind.FORGERY, PEERS.get(2), "why", Bytes.utf8("ab"));
    Instant time = Instant.parse("2030-01-01T00:00:01.5Z");
    assertJson(
        """
        {'kind':'forgery','accused':'c','reporter':'a','time':'2030-01-01T00:00:01Z',
         'verified':true,'detail':'why','proofBase64':'YWI='}\
        """,
        GroupViews.evidence(new Offence.Sighting(offence, PEERS.get(0), time, true)));
  }
}
