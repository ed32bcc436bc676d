package dev.mesh.groups.admin;

import static dev.mesh.testing.Patience.SOON;
import static dev.mesh.testing.Patience.scaledSeconds;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mesh.groups.calls.CallSettings;
import dev.mesh.groups.calls.GroupCall;
import dev.mesh.groups.calls.GroupChangeException;
import dev.mesh.persistence.ReplicatedLogException;
import dev.mesh.persistence.ReplicatedLogException.Reason;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.InitialDirectory;
import dev.mesh.protocols.raft.log.Membership;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class RemoteGroupAdminTest {
  private static final PeerId A = new PeerId("a");
  private static final PeerId B = new PeerId("b");
  private static final GroupId GROUP = new GroupId(1);
  private static final Membership NEXT = Membership.of(List.of(A));
  private static final long NEVER_MILLIS = Duration.ofHours(1).toMillis();
  private static final CallSettings PATIENT = settings(NEVER_MILLIS, NEVER_MILLIS);

  private final ActorTestKit kit = ActorTestKit.create();
  private final TestProbe<GroupCall> a = kit.createTestProbe(GroupCall.class);
  private final TestProbe<GroupCall> b = kit.createTestProbe(GroupCall.class);

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  @Test
  void followsTheHintAndRemembersTheLeader() {
    RemoteGroupAdmin admin = admin(PATIENT);
    CompletionStage<Long> index = admin.reconfigure(GROUP, NEXT);
    GroupCall.Reconfigure first = a.expectMessageClass(GroupCall.Reconfigure.class);
    first.replyTo().tell(new GroupCall.NotDone(false, Optional.of(B), "b leads"));
    GroupCall.Reconfigure second = b.expectMessageClass(GroupCall.Reconfigure.class);
    assertEquals(NEXT, second.next());
    second.replyTo().tell(new GroupCall.Done(7));
    assertEquals(7, join(index));

    CompletionStage<Void> transferred = admin.transfer(GROUP, A);
    b.expectMessageClass(GroupCall.Transfer.class).replyTo().tell(new GroupCall.Done(0));
    join(transferred);
  }

  @Test
  void asksTheNextVoterIfOneIsSilent() {
    ActorRef<GroupCall> leader =
        kit.spawn(
            Behaviors.<GroupCall>receiveMessage(call -> {
              ((GroupCall.Reconfigure) call).replyTo().tell(new GroupCall.Done(9));
              return Behaviors.same();
            }));
    RemoteGroupAdmin admin =
        admin(settings(NEVER_MILLIS, 50), peer -> Optional.of(peer.equals(A) ? a.ref() : leader));
    assertEquals(9, join(admin.reconfigure(GROUP, NEXT)));
    a.expectMessageClass(GroupCall.Reconfigure.class);
  }

  @Test
  void asksTheNextVoterIfOneKnowsNoLeader() {
    CompletionStage<Long> index = admin(PATIENT).reconfigure(GROUP, NEXT);
    GroupCall.Reconfigure atA = a.expectMessageClass(GroupCall.Reconfigure.class);
    atA.replyTo().tell(new GroupCall.NotDone(false, Optional.empty(), "an election"));
    GroupCall.Reconfigure atB = b.expectMessageClass(GroupCall.Reconfigure.class);
    atB.replyTo().tell(new GroupCall.NotDone(false, Optional.empty(), "an election"));
    a.expectMessageClass(GroupCall.Reconfigure.class).replyTo().tell(new GroupCall.Done(9));
    assertEquals(9, join(index));
  }

  @Test
  void failsWithTheReasonThatTheLeaderGives() {
    CompletionStage<Long> index = admin(PATIENT).reconfigure(GROUP, NEXT);
    a.expectMessageClass(GroupCall.Reconfigure.class)
        .replyTo()
        .tell(new GroupCall.NotDone(true, Optional.empty(), "one at a time"));
    GroupChangeException refusal = assertInstanceOf(GroupChangeException.class, failure(index));
    assertEquals(GroupChangeException.Reason.CONFLICT, refusal.reason());
    assertEquals("one at a time", refusal.getMessage());
  }

  @Test
  void givesUpAfterTheTimeoutAndTellsWhetherTheOutcomeIsKnown() {
    RemoteGroupAdmin admin = admin(settings(scaledSeconds(0.2).toMillis(), 50));
    assertEquals(Reason.OUTCOME_UNKNOWN, reason(admin.reconfigure(GROUP, NEXT)));
    assertEquals(Reason.UNAVAILABLE, reason(admin.status(GROUP)));
  }

  @Test
  void stopsAskingReplicasAfterTheCallHasEnded() {
    BlockingQueue<PeerId> lookups = new LinkedBlockingQueue<>();
    RemoteGroupAdmin admin =
        admin(
            settings(200, 2000),
            peer -> {
              lookups.add(peer);
              return Optional.empty();
            });
    assertEquals(Reason.UNAVAILABLE, reason(admin.status(GROUP)));
    await().until(() -> lookups.poll(500, TimeUnit.MILLISECONDS) == null);
  }

  private static Reason reason(CompletionStage<?> stage) {
    return assertInstanceOf(ReplicatedLogException.class, failure(stage)).reason();
  }

  private static CallSettings settings(long timeoutMillis, long retryAfterMillis) {
    return new CallSettings(
        Duration.ofMillis(timeoutMillis),
        Duration.ofMillis(retryAfterMillis),
        Duration.ofMillis(10),
        100,
        1 << 20);
  }

  private RemoteGroupAdmin admin(CallSettings settings) {
    var replicas = Map.of(A, a.ref(), B, b.ref());
    return admin(settings, peer -> Optional.ofNullable(replicas.get(peer)));
  }

  private RemoteGroupAdmin admin(
      CallSettings settings, Function<PeerId, Optional<ActorRef<GroupCall>>> replicaAt) {
    Directory directory = InitialDirectory.directory(List.of(A, B), 1);
    return new RemoteGroupAdmin(kit.system(), settings, () -> directory, replicaAt);
  }

  private static <T> T join(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(SOON.toSeconds(), TimeUnit.SECONDS).join();
  }

  private static Throwable failure(CompletionStage<?> stage) {
    return assertThrows(CompletionException.class, () -> join(stage)).getCause();
  }
}
