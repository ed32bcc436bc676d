package dev.mesh.testkit.workflow;

import static dev.mesh.testkit.workflow.Oracle.require;

import dev.mesh.testkit.workflow.Op.Verb;
import dev.mesh.testkit.workflow.Story.End;
import dev.mesh.testkit.workflow.Story.Entered;
import dev.mesh.testkit.workflow.Story.Listed;
import dev.mesh.testkit.workflow.Story.Replied;
import dev.mesh.testkit.workflow.Story.Run;
import dev.mesh.testkit.workflow.Story.Saw;
import dev.mesh.testkit.workflow.Story.Screen;
import dev.mesh.testkit.workflow.Story.Started;
import dev.mesh.testkit.workflow.Story.When;
import dev.mesh.testkit.workflow.Story.Work;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Checks what readers, callers and lists have got against what the handlers have done. */
record OutputOracle(Story story, Promises promises) {
  void check() {
    story.screens.forEach(this::checkScreen);
    for (Run run : story.runs) {
      checkReplies(run);
      run.listings.forEach(it -> checkTags(run, it));
    }
    List<String> answered =
        story.runs.stream()
            .flatMap(it -> it.all(Replied.class))
            .map(it -> it.signal() + isAfterRerun(it.at()))
            .toList();
    require(
        Set.copyOf(answered).size() == answered.size(), "a request has had two replies", answered);
  }

  private boolean isAfterRerun(When time) {
    return story.rerun.filter(it -> it.at().isBefore(time)).isPresent();
  }

  // ---- streams

  private void checkScreen(Screen screen) {
    List<Work> works =
        story.works.stream()
            .filter(it -> it.run.stream().equals(screen.stream()) && it.at.isBefore(screen.at()))
            .toList();
    screen
        .texts()
        .forEach((step, text) ->
            require(
                step.isEmpty()
                    ? Set.copyOf(text).size() == text.size()
                    : works.stream()
                        .anyMatch(it ->
                            it.step.id().equals(step)
                                && Collections.indexOfSubList(it.text(), text) == 0),
                "a reader shows a text twice, or with a hole",
                screen));
    for (Work work : works) {
      List<String> text = screen.texts().getOrDefault(work.step.id(), List.of());
      boolean isOverruled =
          !isAfterRerun(work.at)
              && isAfterRerun(screen.at())
              && work.run.task.equals(Play.TASK)
              && (work.run.isCleanup
                  || story.rerun.orElseThrow().preview().contains(work.step.id()));
      if (isOverruled) {
        require(
            Collections.disjoint(text, work.chunks), "a rerun has left the old text", work, screen);
      } else if (work.code == 0 && !work.isInDoubt && hasGoneOn(work.run, screen)) {
        require(text.equals(work.text()), "a finished step has lost text", work, screen);
      }
    }
    checkTextOutsideSteps(screen);
    checkTextBeforeCleanup(screen);
    if (promises.hasExactStreams()
        && endsBefore(screen).stream().anyMatch(it -> it.hasEnded(End.COMPLETED))) {
      checkFinalText(screen, works);
    }
  }

  /** A clean-up that resumes a step leaves the earlier text in the task's stream. */
  private void checkTextBeforeCleanup(Screen screen) {
    for (Work work : story.works) {
      if (work.run.streamOfTask().equals(screen.stream())
          && work.at.isBefore(screen.at())
          && !isAfterRerun(screen.at())) {
        List<String> text = screen.texts().getOrDefault(work.step.id(), List.of());
        require(
            Collections.indexOfSubList(text, work.beforeCleanup) == 0,
            "a clean-up has taken text from its task",
            work,
            screen);
      }
    }
  }

  private static void checkFinalText(Screen screen, List<Work> works) {
    screen
        .texts()
        .forEach((step, text) ->
            require(
                step.isEmpty()
                    || works.stream().anyMatch(it -> it.code == 0 && it.text().equals(text)),
                "a completed task shows the text of a step without a result",
                step,
                screen));
  }

  private static boolean hasGoneOn(Run run, Screen screen) {
    return run.confirmed.filter(it -> it.isBefore(screen.at())).isPresent();
  }

  /** Returns the runs that have completed the task, or continued it as new. */
  private List<Run> endsBefore(Screen screen) {
    return story.runs.stream()
        .filter(it ->
            it.stream().equals(screen.stream())
                && it.hasEnded(End.COMPLETED, End.CONTINUED)
                && hasGoneOn(it, screen))
        .filter(it -> isAfterRerun(it.confirmed.orElseThrow()) == isAfterRerun(screen.at()))
        .toList();
  }

  private void checkTextOutsideSteps(Screen screen) {
    List<Run> ends = endsBefore(screen);
    List<String> emitted =
        ends.stream().flatMap(it -> entered(it, Verb.EMIT, screen.at())).map(Op::id).toList();
    require(
        ends.stream().noneMatch(it -> it.hasEnded(End.COMPLETED))
            || emitted.equals(screen.texts().getOrDefault("", List.of())),
        "the text outside steps is not that of the last run",
        emitted,
        screen);
  }

  private static Stream<Op> entered(Run run, Verb verb, When before) {
    return run.all(Entered.class)
        .filter(it -> it.op().op() == verb && it.at().isBefore(before))
        .map(Entered::op);
  }

  // ---- replies

  private void checkReplies(Run run) {
    Map<String, String> seen = new HashMap<>();
    run.all(Saw.class).forEach(it -> seen.put(it.call(), it.outcome()));
    run.all(Replied.class)
        .forEach(got ->
            require(
                entered(run, Verb.REPLY, got.at())
                    .anyMatch(it ->
                        it.id().equals(got.reply()) && got.signal().equals(seen.get(it.name()))),
                "a caller has got the reply to another request",
                got));
    run.all(Saw.class)
        .filter(it -> it.op().op() == Verb.REPLY && it.outcome().equals(Interpreter.REPLIED))
        .forEach(saw ->
            require(
                story.runs.stream()
                    .flatMap(it -> it.all(Replied.class))
                    .anyMatch(it ->
                        it.signal().equals(seen.get(saw.op().name()))
                            && it.at().isBefore(saw.at())),
                "a handler has gone on before its caller had the reply",
                saw.call()));
  }

  // ---- tags

  private static Map<String, String> tagsOf(Run run, When before) {
    Map<String, String> tags = new HashMap<>();
    entered(run, Verb.TAG, before).forEach(it -> tags.put(it.name(), it.id()));
    return tags;
  }

  private static boolean shows(Listed listed, Map<String, String> tags) {
    return tags.entrySet().stream()
        .allMatch(tag ->
            listed.tags().stream()
                .filter(it -> it.startsWith(tag.getKey() + "="))
                .toList()
                .equals(List.of(tag.toString())));
  }

  private void checkTags(Run run, Listed listed) {
    require(
        shows(listed, tagsOf(run, listed.at())),
        "lists do not have the latest tags",
        run.id(),
        listed);
    Set<String> own =
        story.runsOf(run.part).stream()
            .flatMap(it -> tagsOf(it, listed.at()).keySet().stream())
            .collect(Collectors.toSet());
    List<Map<String, String>> ofParent =
        story.runs.stream()
            .flatMap(parent ->
                parent
                    .all(Started.class)
                    .filter(it -> it.op().id().equals(run.part))
                    .map(it -> tagsOf(parent, it.at())))
            .toList();
    ofParent.forEach(it -> it.keySet().removeAll(own));
    require(
        ofParent.isEmpty() || ofParent.stream().anyMatch(it -> shows(listed, it)),
        "a child lacks a tag of its parent",
        run.id(),
        listed);
  }
}
