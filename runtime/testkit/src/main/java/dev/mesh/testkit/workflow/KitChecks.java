package dev.mesh.testkit.workflow;

import dev.mesh.task.TaskHandler;
import dev.mesh.task.cache.RunCache;
import dev.mesh.task.checks.Recording;
import dev.mesh.task.checks.RunChecks;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.workflow.KindHandler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/** The dry replays of a kit: which kinds get them, and what they have found. */
final class KitChecks implements RunChecks {
  private static final Duration LATER = Duration.parse("P1DT1H1M1S");

  /** The inputs of a call at a path and below it; all for an empty path. */
  record Exemption(String call, String path) {
    boolean covers(String entry, String input) {
      return entry.matches("(child:)?" + Pattern.quote(call) + "(~.*|\\.\\d+)?")
          && (path.isEmpty() || (input + ".").startsWith(path + "."));
    }
  }

  final List<Exemption> exemptions = new ArrayList<>();

  /** Of the latest run of each task. */
  final Map<String, Recording> recordings = new LinkedHashMap<>();

  /** Empty checks only exact kinds. */
  Optional<Boolean> isOn = Optional.of(false);

  Optional<RunCache> keptRuns = Optional.empty();

  /** How far the kit's clock is ahead for the present replay. */
  Duration shift = Duration.ZERO;

  private Optional<AssertionError> finding = Optional.empty();

  @Override
  public boolean covers(TaskHandler handler) {
    return isOn.orElse(handler instanceof KindHandler<?, ?> it && it.kind().isExact());
  }

  @Override
  public boolean keepsRuns() {
    return keptRuns.isPresent();
  }

  @Override
  public boolean isExempt(String entry, String path) {
    return exemptions.stream().anyMatch(it -> it.covers(entry, path));
  }

  @Override
  public <T> T later(Supplier<T> replay) {
    shift = LATER;
    try {
      return replay.get();
    } finally {
      shift = Duration.ZERO;
    }
  }

  @Override
  public void onFinding(RunHost host, String found) {
    fail(new AssertionError(found));
  }

  void fail(AssertionError error) {
    finding = finding.or(() -> Optional.of(error));
  }

  @Override
  public void onPass(Recording recording) {
    recordings.put(recording.task().id(), recording);
  }

  /** Call this outside all handlers, which could catch the error. */
  void throwFinding() {
    Optional<AssertionError> found = finding;
    finding = Optional.empty();
    if (found.isPresent()) {
      throw found.get();
    }
  }
}
