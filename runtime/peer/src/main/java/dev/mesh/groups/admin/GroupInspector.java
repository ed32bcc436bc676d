package dev.mesh.groups.admin;

import dev.mesh.groups.StatusCollector;
import dev.mesh.groups.StatusCollector.Collect;
import dev.mesh.groups.StatusCollector.Collected;
import dev.mesh.groups.calls.GroupCall.ReplicaStatus;
import dev.mesh.groups.link.PeerActor;
import dev.mesh.groups.link.PeerRefs;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.Stages;
import dev.mesh.protocols.GroupId;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.Directory.GroupEntry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Asks all replicas of all groups for their status. Each replica answers for itself, so there is a
 * result even without a majority. Thread-safe.
 */
final class GroupInspector {
  private record Question(PeerId peer, List<GroupId> groups) {}

  private final OpenCalls calls;
  private final PeerRefs refs;
  private final Duration answerTimeout;

  GroupInspector(ActorSystem<?> system, PeerRefs refs, Duration answerTimeout) {
    this.calls = OpenCalls.get(system);
    this.refs = refs;
    this.answerTimeout = answerTimeout;
  }

  /** Returns an overview of every group in the directory, in order. The stage never fails. */
  CompletionStage<List<GroupOverview>> inspect(Directory directory) {
    return Stages.each(questions(directory), this::ask)
        .thenApply(answers ->
            directory.groups().entrySet().stream()
                .map(group -> overview(group.getKey(), group.getValue(), answers))
                .toList());
  }

  /** Returns a question for each peer, or several if the peer has very many replicas. */
  private static List<Question> questions(Directory directory) {
    Map<PeerId, List<GroupId>> held = new TreeMap<>();
    directory
        .groups()
        .forEach((group, entry) ->
            entry
                .members()
                .members()
                .forEach(peer -> held.computeIfAbsent(peer, any -> new ArrayList<>()).add(group)));
    List<Question> questions = new ArrayList<>();
    held.forEach((peer, groups) ->
        Stages.lots(groups, StatusCollector.MAX_GROUPS)
            .forEach(lot -> questions.add(new Question(peer, lot))));
    return questions;
  }

  /** Asks one peer. The result is empty if there is no answer in time. */
  private CompletionStage<Map<GroupId, ReplicaStatus>> ask(Question question) {
    Optional<ActorRef<Collect>> collector = refs.at(question.peer(), PeerActor.STATUSES);
    if (collector.isEmpty()) {
      return CompletableFuture.completedStage(Map.of());
    }
    return calls
        .<Collect, Collected>ask(
            collector.get(), replyTo -> new Collect(question.groups(), replyTo), answerTimeout)
        .thenApply(answer -> byGroup(question, answer))
        .exceptionally(timeout -> Map.of());
  }

  private static Map<GroupId, ReplicaStatus> byGroup(Question question, Collected answer) {
    Map<GroupId, ReplicaStatus> statuses = new HashMap<>();
    for (int i = 0; i < question.groups().size(); i++) {
      GroupId group = question.groups().get(i);
      answer.statuses().get(i).ifPresent(status -> statuses.put(group, status));
    }
    return statuses;
  }

  private static GroupOverview overview(
      GroupId group, GroupEntry entry, List<Map<GroupId, ReplicaStatus>> answers) {
    List<ReplicaStatus> replicas =
        answers.stream().map(it -> it.get(group)).filter(Objects::nonNull).toList();
    return GroupOverview.of(group, entry.name(), entry.members(), replicas);
  }
}
