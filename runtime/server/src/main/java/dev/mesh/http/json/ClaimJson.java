package dev.mesh.http.json;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.persistence.Stages;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.directory.Behaviour;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.history.CachedPart;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.protocols.tasks.history.HistoryEntry;
import dev.mesh.task.TaskClaims;
import dev.mesh.task.json.runs.Claiming;
import dev.mesh.task.replay.host.HistoryPage;
import dev.mesh.task.replay.host.StepClaims;
import dev.mesh.wire.Wire;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/** Writes claimed tasks as JSON, with their histories and the results of their predecessors. */
public final class ClaimJson {
  /** How many further pages of histories one answer may read for the results of predecessors. */
  private static final int MAX_PAGES = 16;

  private static final String ENDED_AFTER = EntryKind.ENDED.entry(EntryKind.AFTER.entry());

  private ClaimJson() {}

  /** Writes the tasks of one claim. Reads on where a history is cut among the predecessors. */
  public static CompletionStage<List<ObjectNode>> write(
      StepClaims claims, List<StepClaims.Run> runs) {
    return Stages.each(
        runs,
        run ->
            readOn(claims, run.task(), run.history(), MAX_PAGES / runs.size())
                .thenApply(history -> write(run, run.history(), history)));
  }

  /**
   * Writes a claim whose large values will come inline. Once the inputs have the size of the
   * largest value, further tasks with large inputs go back to the mesh. Each history ends before
   * its first large value.
   */
  public static CompletionStage<List<ObjectNode>> writeForInlining(
      StepClaims claims, List<StepClaims.Run> runs) {
    List<StepClaims.Run> kept = new ArrayList<>();
    long bytes = 0;
    for (StepClaims.Run run : runs) {
      long more = largeInputBytes(run);
      if (bytes == 0 || more == 0 || bytes + more <= LargeValue.MAX_BYTES) {
        kept.add(run);
        bytes += more;
      } else {
        claims.giveBack(run.task().id(), run.task().token()); // if this fails, the lease ends
      }
    }
    return Stages.each(
        kept,
        run ->
            readOn(claims, run.task(), run.history(), MAX_PAGES / kept.size())
                .thenApply(
                    known -> write(run, cut(run.history(), 0), cut(known, LargeValue.MAX_BYTES))));
  }

  private static long largeInputBytes(StepClaims.Run run) {
    return LargeValue.lengthBehind(run.task().payload())
        + run.history().entries().stream()
            .filter(it -> EntryKind.AFTER.matches(it.name()))
            .mapToLong(HistoryEntry::largeBytes)
            .sum();
  }

  /** Returns the first entries of a page whose large values have at most so many bytes. */
  public static HistoryPage cut(HistoryPage page, long maxBytes) {
    long bytes = 0;
    for (int i = 0; i < page.entries().size(); i++) {
      bytes += page.entries().get(i).largeBytes();
      if (bytes > maxBytes) {
        return new HistoryPage(page.entries().subList(0, i), true);
      }
    }
    return page;
  }

  private static ObjectNode write(StepClaims.Run run, HistoryPage shown, HistoryPage known) {
    Claiming.History first = Claiming.History.of(shown);
    return Wire.write(
        new Claiming.Run(
            run.task(),
            first.steps(),
            first.moreSteps(),
            predecessors(known),
            mayLackPredecessors(known),
            Behaviour.NOTES.isAt(run.level()),
            Optional.of(run.level()),
            run.batch(),
            run.attempt()));
  }

  /** Predecessors end before the first run, so they come before every entry of the handler. */
  private static boolean mayLackPredecessors(HistoryPage history) {
    return history.isCut()
        && CachedPart.in(history.entries()).isEmpty()
        && history.entries().stream()
            .noneMatch(it -> EntryKind.of(it.name()).author() == EntryKind.Author.HANDLER);
  }

  /** A read that fails is no error, because the worker holds the task and can read on itself. */
  private static CompletionStage<HistoryPage> readOn(
      StepClaims claims, TaskClaims.Claimed task, HistoryPage known, int pages) {
    if (pages == 0 || !mayLackPredecessors(known)) {
      return CompletableFuture.completedStage(known);
    }
    return claims
        .read(task.id(), task.token(), known.entries().size())
        .thenCompose(next -> readOn(claims, task, join(known, next), pages - 1))
        .exceptionally(failure -> known);
  }

  private static HistoryPage join(HistoryPage first, HistoryPage next) {
    return new HistoryPage(
        Stream.concat(first.entries().stream(), next.entries().stream()).toList(), next.isCut());
  }

  private static List<Claiming.Predecessor> predecessors(HistoryPage history) {
    Map<String, Claiming.Predecessor> byId = new LinkedHashMap<>();
    for (HistoryEntry entry : history.entries()) {
      Optional<Bytes> value = Optional.of(entry.result());
      if (EntryKind.AFTER.matches(entry.name())) {
        String id = EntryKind.AFTER.subjectOf(entry.name());
        byId.put(id, new Claiming.Predecessor(id, value, Optional.empty()));
      } else if (entry.name().startsWith(ENDED_AFTER)) {
        String id = entry.name().substring(ENDED_AFTER.length());
        byId.putIfAbsent(
            id, new Claiming.Predecessor(id, Optional.empty(), value.map(Bytes::asUtf8)));
      }
    }
    return List.copyOf(byId.values());
  }
}
