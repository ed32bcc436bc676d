package dev.mesh.http;

import static java.util.concurrent.CompletableFuture.completedStage;

import dev.mesh.client.operator.Done;
import dev.mesh.client.operator.GroupInfo;
import dev.mesh.client.operator.Leaders;
import dev.mesh.client.operator.Upgrade;
import dev.mesh.groups.calls.GroupChangeException;
import dev.mesh.http.body.Json;
import dev.mesh.operator.Operator;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.FeatureLevels;
import dev.mesh.protocols.directory.FeatureLevels.Report;
import dev.mesh.protocols.directory.InitialDirectory;
import dev.mesh.wire.Wire;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The operator of a mesh with two groups. Group 3 has the leader a, the voter b, which does not
 * answer, and the learner c. Group 4 is called {@code words} and has no leader. The peer {@code
 * last} cannot leave.
 */
public class FakeOperator extends Operator {
  private static final String GROUPS =
      """
      [{"group":"3","protocol":"raft","leader":"a","term":2,"commit":12,"applied":11,"lag":5,
        "members":[
          {"id":"a","role":"leader","voter":true,"reachable":true,"match":12,"applied":11,"lag":0},
          {"id":"b","role":"follower","voter":true,"reachable":false,"match":7,"lag":5},
          {"id":"c","role":"learner","voter":false,"reachable":true,"applied":2}]},
       {"group":"4","name":"words","protocol":"raft",
        "members":[{"id":"b","role":"follower","voter":true,"reachable":false}]}]\
      """;

  private boolean isHeld;

  public FakeOperator() {
    super(null);
  }

  @Override
  public CompletionStage<List<GroupInfo>> groups() {
    return completedStage(
        Json.readTree(GROUPS.getBytes(StandardCharsets.UTF_8))
            .valueStream()
            .map(it -> Wire.read(it, GroupInfo.class))
            .toList());
  }

  @Override
  public List<GroupInfo.Evidence> evidence() {
    return List.of();
  }

  @Override
  public CompletionStage<Done.GroupChange> add(String group, String peer) {
    return changed(group, peer, peer.equals("slow") ? "learner" : "voter");
  }

  @Override
  public CompletionStage<Done.GroupChange> remove(String group, String peer) {
    if (!peer.equals("c")) {
      throw conflict(peer + " is not a member");
    }
    return changed(group, peer, "removed");
  }

  @Override
  public CompletionStage<Done.GroupChange> transfer(String group, String peer) {
    return changed(group, peer, "leader");
  }

  @Override
  public CompletionStage<Done.Note> unpin(String group) {
    return completedStage(new Done.Note("unpinned " + group));
  }

  @Override
  public CompletionStage<Done.Note> preferZone(Optional<String> zone) {
    return completedStage(new Done.Note("prefers " + zone.orElse("nothing")));
  }

  @Override
  public CompletionStage<Leaders> leaders() {
    return completedStage(
        new Leaders(
            Optional.of("east"),
            List.of(new Leaders.Pin("3", "a", false), new Leaders.Pin("4", "b", true)),
            List.of(new Leaders.Avoided("b", "slow", "b is slow"))));
  }

  @Override
  public CompletionStage<Done.Forgotten> forget(List<String> peers) {
    if (peers.contains("a")) {
      throw conflict("a still answers");
    }
    return completedStage(
        new Done.Forgotten(List.of("3"), List.of("4"), "continues without " + peers));
  }

  @Override
  public PeerId peerCalled(String text) {
    return new PeerId(text);
  }

  @Override
  public CompletionStage<Done.PeerChange> leave(PeerId peer) {
    return peer.value().equals("last")
        ? CompletableFuture.failedStage(conflict("last is the last peer"))
        : recorded(peer, "leaving");
  }

  @Override
  public CompletionStage<Done.PeerChange> drain(PeerId peer, boolean isDrained) {
    return recorded(peer, isDrained ? "draining" : "active");
  }

  @Override
  public CompletionStage<Upgrade> holdLevel(boolean held) {
    isHeld = held;
    return completedStage(upgrade());
  }

  @Override
  public CompletionStage<Done.Discarded> discard(String task) {
    return completedStage(new Done.Discarded(task, "2", 7, task + " is discarded"));
  }

  /** Returns a mesh in which a runs a newer build than b, and c has not reported its build. */
  @Override
  public Directory directory() {
    PeerId a = new PeerId("a");
    PeerId b = new PeerId("b");
    Set<PeerId> peers = Set.of(a, b, new PeerId("c"));
    FeatureLevels levels =
        FeatureLevels.BASE
            .afterReport(new Report(a, new Build("2.0", 1, 2), Report.NO_ROUND), peers)
            .afterReport(new Report(b, new Build("1.0", 1, 1), Report.NO_ROUND), peers)
            .withHold(isHeld, peers);
    Directory initial = InitialDirectory.directory(peers, 1);
    return new Directory(1, 1, initial.peers(), initial.groups(), levels);
  }

  private static GroupChangeException conflict(String why) {
    return new GroupChangeException(GroupChangeException.Reason.CONFLICT, why);
  }

  private static CompletionStage<Done.PeerChange> recorded(PeerId peer, String state) {
    return completedStage(new Done.PeerChange(peer.value(), state, peer + " is " + state));
  }

  private static CompletionStage<Done.GroupChange> changed(
      String group, String peer, String outcome) {
    return completedStage(
        new Done.GroupChange(group, peer, outcome, peer + " in " + group + ": " + outcome));
  }
}
