package dev.mesh.groups.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.groups.FakeLeaderStatus;
import dev.mesh.groups.admin.GroupOperations.Outcome;
import dev.mesh.groups.calls.GroupAdmin;
import dev.mesh.groups.calls.GroupChangeException;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.GroupStatus;
import dev.mesh.protocols.raft.log.Membership;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

class MembershipChangesTest {
  private static final ActorTestKit KIT = ActorTestKit.create();
  private static final GroupId GROUP = new GroupId(3);
  private static final PeerId A = new PeerId("a");
  private static final PeerId B = new PeerId("b");
  private static final PeerId C = new PeerId("c");

  private final Group group = new Group();
  private final MembershipChanges changes = changes(Duration.ofSeconds(30));

  private MembershipChanges changes(Duration catchUpTimeout) {
    return new MembershipChanges(group, KIT.system(), catchUpTimeout, Duration.ofMillis(10));
  }

  @AfterAll
  static void stop() {
    KIT.shutdownTestKit();
  }

  /** A group that {@link #A} leads. It carries out every request, but its learners are slow. */
  private static final class Group implements GroupAdmin {
    final List<Membership> configurations = new ArrayList<>(List.of(Membership.of(List.of(A, B))));
    final List<PeerId> transfers = new ArrayList<>();
    boolean committed = true;
    PeerId leader = A;

    /** The leader after the next transfer, if that transfer is to be refused. */
    Optional<PeerId> leaderAfterRefusal = Optional.empty();

    int requestsUntilCaughtUp = 3;

    Membership members() {
      return configurations.get(configurations.size() - 1);
    }

    @Override
    public CompletionStage<Long> reconfigure(GroupId group, Membership next) {
      configurations.add(next);
      return CompletableFuture.completedStage((long) configurations.size());
    }

    @Override
    public CompletionStage<Void> transfer(GroupId group, PeerId to) {
      transfers.add(to);
      if (leaderAfterRefusal.isPresent()) {
        leader = leaderAfterRefusal.get();
        leaderAfterRefusal = Optional.empty();
        return CompletableFuture.failedStage(
            new GroupChangeException(GroupChangeException.Reason.CONFLICT, "not now"));
      }
      return CompletableFuture.completedStage(null);
    }

    @Override
    public CompletionStage<GroupStatus> status(GroupId group) {
      boolean caughtUp = !members().learners().isEmpty() && --requestsUntilCaughtUp <= 0;
      Set<PeerId> upToDate = caughtUp ? Set.copyOf(members().learners()) : Set.of();
      return CompletableFuture.completedStage(
          FakeLeaderStatus.of(
              group, leader, members(), configurations.size(), committed, upToDate));
    }
  }

  private static Outcome await(CompletionStage<Outcome> outcome) {
    return outcome.toCompletableFuture().join();
  }

  private static void assertRefused(CompletionStage<Outcome> outcome, String why) {
    CompletionException failure = assertThrows(CompletionException.class, () -> await(outcome));
    GroupChangeException refusal = (GroupChangeException) failure.getCause();
    assertEquals(GroupChangeException.Reason.CONFLICT, refusal.reason());
    assertTrue(refusal.getMessage().contains(why), refusal.getMessage());
  }

  @Test
  void makesANewMemberLearnBeforeItVotes() {
    assertEquals(Outcome.VOTER, await(changes.add(GROUP, C)));
    assertEquals(
        List.of(
            Membership.of(List.of(A, B)),
            new Membership(List.of(A, B), List.of(C)),
            Membership.of(List.of(A, B, C))),
        group.configurations);
    assertEquals(0, group.requestsUntilCaughtUp);
  }

  @Test
  void leavesASlowMemberALearnerUntilTheNextRequest() {
    group.requestsUntilCaughtUp = Integer.MAX_VALUE;
    assertEquals(Outcome.LEARNER, await(changes(Duration.ZERO).add(GROUP, C)));
    assertEquals(List.of(C), group.members().learners());
    group.requestsUntilCaughtUp = 0;
    assertEquals(Outcome.VOTER, await(changes.add(GROUP, C)));
    assertEquals(3, group.configurations.size());
  }

  @Test
  void removesMembersButNotTheOnlyVoter() {
    assertEquals(Outcome.REMOVED, await(changes.remove(GROUP, B)));
    assertEquals(Membership.of(List.of(A)), group.members());
    assertRefused(changes.remove(GROUP, B), "b is no member");
    assertRefused(changes.remove(GROUP, A), "only voter");
  }

  @Test
  void transfersLeadershipOnlyToVoters() {
    assertEquals(Outcome.LEADER, await(changes.transfer(GROUP, B)));
    assertEquals(Outcome.UNCHANGED, await(changes.transfer(GROUP, A)));
    assertRefused(changes.transfer(GROUP, C), "c is no member");
    assertEquals(List.of(B), group.transfers);
  }

  @Test
  void repeatsARefusedTransferOnlyIfTheLeaderHasChangedMeanwhile() {
    group.leaderAfterRefusal = Optional.of(A);
    assertRefused(changes.transfer(GROUP, B), "not now");
    assertEquals(List.of(B), group.transfers);
    group.leaderAfterRefusal = Optional.of(C);
    assertEquals(Outcome.LEADER, await(changes.transfer(GROUP, B)));
    assertEquals(List.of(B, B, B), group.transfers);
  }

  @Test
  void refusesAChangeWhileAnotherIsUnderWay() {
    assertEquals(Outcome.UNCHANGED, await(changes.add(GROUP, B)));
    group.committed = false;
    assertRefused(changes.add(GROUP, C), "under way");
    assertRefused(changes.remove(GROUP, B), "under way");
    assertEquals(1, group.configurations.size());
  }
}
