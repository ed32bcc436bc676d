package dev.mesh.task.replay.history;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.Tags;
import dev.mesh.protocols.tasks.history.EntryKind;
import dev.mesh.task.replay.host.StepRequest;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** The latest value or removal of each tag since a run's last request. */
public final class UnsentTags {
  private final Map<String, String> values = new HashMap<>();
  private final Map<String, StepRequest> requests = new TreeMap<>();

  /** Sets a tag, and returns why the task cannot have it. */
  public Optional<String> set(String name, String value) {
    values.put(name, value);
    Optional<String> refusal = Tags.refusal(values);
    if (refusal.isEmpty()) {
      requests.put(name, UnsentRequests.store(EntryKind.TAG.entry(name), Bytes.utf8(value)));
    } else {
      values.remove(name);
      requests.remove(name);
    }
    return refusal;
  }

  /** Removes a tag, and returns why no tag can have that name. */
  public Optional<String> remove(String name) {
    Optional<String> refusal = Tags.refusal(Map.of(name, "any"));
    if (refusal.isEmpty()) {
      values.remove(name);
      requests.put(name, UnsentRequests.store(EntryKind.UNTAG.entry(name), Bytes.EMPTY));
    }
    return refusal;
  }

  void moveTo(UnsentRequests unsent) throws InterruptedException {
    for (StepRequest request : requests.values()) {
      unsent.add(request);
    }
    values.clear();
    requests.clear();
  }
}
