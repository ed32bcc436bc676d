package dev.mesh.http;

import dev.mesh.events.Offence;
import dev.mesh.http.api.ConsensusApi;
import dev.mesh.http.api.Problem;
import dev.mesh.memory.Change;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.PbftStatus;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.cluster.Member;

/**
 * Two groups. Group 3 has the leader a, the voter b, which does not answer, and the learner c.
 * Group 4 is called {@code words} and has no leader.
 */
final class FakeConsensus implements ConsensusApi {
  private static final OptionalLong UNKNOWN = OptionalLong.empty();

  @Override
  public CompletionStage<List<Group>> groups() {
    Member a =
        new Member("a", Optional.of("leader"), true, true, at(12), at(11), at(0), Optional.empty());
    Member b =
        new Member(
            "b", Optional.of("follower"), true, false, at(7), UNKNOWN, at(5), Optional.empty());
    Member c =
        new Member(
            "c", Optional.of("learner"), false, true, UNKNOWN, at(2), UNKNOWN, Optional.empty());
    return CompletableFuture.completedStage(
        List.of(
            new Group(
                "3",
                Optional.empty(),
                "raft",
                List.of(a, b, c),
                Optional.of("a"),
                at(2),
                new Progress(at(12), at(11), at(5))),
            new Group(
                "4",
                Optional.of("words"),
                "raft",
                List.of(b),
                Optional.empty(),
                UNKNOWN,
                new Progress(UNKNOWN, UNKNOWN, UNKNOWN))));
  }

  @Override
  public SortedMap<String, PbftStatus> pbftGroups() {
    return new TreeMap<>();
  }

  @Override
  public Set<PeerId> knownFaulty() {
    return Set.of();
  }

  @Override
  public List<Offence.Sighting> evidence() {
    return List.of();
  }

  private static OptionalLong at(long index) {
    return OptionalLong.of(index);
  }

  @Override
  public CompletionStage<Change> add(String group, String peer) {
    return peer.equals("slow") ? changed(group, peer, "learner") : changed(group, peer, "voter");
  }

  @Override
  public CompletionStage<Change> remove(String group, String peer) {
    if (!peer.equals("c")) {
      throw new Problem(409, "conflict", peer + " is not a member");
    }
    return changed(group, peer, "removed");
  }

  @Override
  public CompletionStage<Change> transfer(String group, String peer) {
    return changed(group, peer, "leader");
  }

  @Override
  public CompletionStage<Forgotten> forget(Set<String> peers) {
    if (peers.contains("a")) {
      throw new Problem(409, "conflict", "a still answers");
    }
    return CompletableFuture.completedStage(
        new Forgotten(List.of("3"), List.of("4"), "continues without " + new TreeSet<>(peers)));
  }

  private static CompletionStage<Change> changed(String group, String peer, String outcome) {
    return CompletableFuture.completedStage(
        new Change(group, peer, outcome, peer + " in " + group + ": " + outcome));
  }
}
