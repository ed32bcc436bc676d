package dev.mesh.persistence.machine.directory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mesh.persistence.machine.directory.DirectoryCommand.AvoidPeer;
import dev.mesh.persistence.machine.directory.DirectoryCommand.PinLeader;
import dev.mesh.persistence.machine.directory.DirectoryCommand.PreferZone;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.InitialDirectory;
import dev.mesh.protocols.leaders.LeaderPolicy;
import dev.mesh.protocols.leaders.Weakness;
import dev.mesh.protocols.raft.log.Membership;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class LeaderRulesTest {
  private static final PeerId A = new PeerId("a");
  private static final PeerId B = new PeerId("b");
  private static final GroupId GROUP = new GroupId(1);
  private static final Weakness SLOW = new Weakness(Weakness.Kind.SLOW, 500, 10);
  private static final List<DirectoryCommand> CHOICES =
      List.of(
          new PreferZone(Optional.of("east")),
          new AvoidPeer(B, Optional.of(SLOW)),
          new PinLeader(GROUP, Optional.of(B)));

  private Directory mesh =
      InitialDirectory.directory(List.of(A, B), 1).startingAt(Build.LEVEL_2).next(List.of());

  @BeforeEach
  void register() {
    apply(new DirectoryCommand.Register(A, "a:1", "east"));
  }

  private boolean apply(DirectoryCommand command) {
    DirectoryRules.Outcome outcome =
        DirectoryRules.apply(DirectoryCommand.decode(command.encode()), mesh);
    mesh = Directory.fromBytes(outcome.directory().toBytes());
    assertEquals(outcome.directory(), mesh);
    return outcome.answer().isDone();
  }

  @Test
  void keepsChoicesThroughOtherChangesUntilTheyAreUndone() {
    CHOICES.forEach(it -> assertTrue(apply(it)));
    long version = mesh.version();
    CHOICES.forEach(it -> assertTrue(apply(it)));
    assertEquals(version, mesh.version());
    apply(new DirectoryCommand.CreateGroup("more"));
    assertEquals(Optional.of("east"), mesh.leaders().preferredZone());
    assertEquals(Map.of(B, SLOW), mesh.leaders().avoided());
    assertEquals(Map.of(GROUP, new LeaderPolicy.Pin(B, false, true)), mesh.leaders().pins());

    apply(new PreferZone(Optional.empty()));
    apply(new AvoidPeer(B, Optional.empty()));
    apply(new PinLeader(GROUP, Optional.empty()));
    assertEquals(LeaderPolicy.NONE, mesh.leaders());
  }

  @Test
  void refusesAllChoicesBelowLevel2() {
    mesh = mesh.startingAt(1);
    CHOICES.forEach(it -> assertFalse(apply(it)));
  }

  @Test
  void refusesUnknownGroupsPeersAndZones() {
    PeerId stranger = new PeerId("z");
    apply(new DirectoryCommand.Register(B, "b:1", Directory.WITNESS_ZONE));
    assertFalse(apply(new PinLeader(new GroupId(99), Optional.of(A))));
    assertFalse(apply(new PinLeader(GROUP, Optional.of(stranger))));
    assertFalse(apply(new AvoidPeer(stranger, Optional.of(SLOW))));
    assertFalse(apply(new PreferZone(Optional.of("west"))));
    assertFalse(apply(new PreferZone(Optional.of(Directory.WITNESS_ZONE))));
  }

  @Test
  void dropsAPinWhenItsPeerLeavesTheGroup() {
    CHOICES.forEach(this::apply);
    apply(new DirectoryCommand.MembersChanged(GROUP, Membership.of(List.of(B)), 1));
    assertEquals(Optional.of(B), mesh.leaders().pinned(GROUP));
    apply(new DirectoryCommand.MembersChanged(GROUP, Membership.of(List.of(A)), 2));
    assertEquals(Optional.empty(), mesh.leaders().pinned(GROUP));
  }

  @Test
  void dropsTheEntriesOfAForgottenPeer() {
    CHOICES.forEach(this::apply);
    apply(new DirectoryCommand.Forget(List.of(B)));
    assertEquals(LeaderPolicy.NONE.withPreferredZone(Optional.of("east")), mesh.leaders());
  }
}
