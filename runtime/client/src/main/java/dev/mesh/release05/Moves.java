package dev.mesh.release05;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.json.Views;
import dev.mesh.json.merge.Part;
import dev.mesh.json.merge.Reading;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Finds the new objects that may be changed copies of objects from other places. It compares each
 * with all vanished objects of its class, and doubts it in these cases:
 *
 * <ul>
 *   <li>It has taken the place of an object, but one with other unknown fields resembles it as much
 *       or more, or the first one lives on elsewhere.
 *   <li>It has taken no place, and an object with unknown fields has no successor, or has one that
 *       resembles the object no more than the new one does.
 * </ul>
 */
final class Moves {
  record Stored(Part part, Views views) {
    /** Returns the unknown fields that have a value. */
    Map<String, JsonNode> unknown() {
      return views.lost().stream().collect(Collectors.toMap(it -> it, views.stored()::get));
    }
  }

  /** An object that is neither one that was read, nor surely an unchanged copy of one. */
  record NewObject(Part part, Optional<Stored> predecessor, String path) {}

  private final Set<String> doubts = new TreeSet<>();
  private final Set<Part> misplaced = new HashSet<>();

  /**
   * Compares the objects.
   *
   * @param survivors the stored objects that live on for certain
   */
  Moves(Reading present, Set<Part> survivors, List<NewObject> newObjects) {
    Set<Part> staying = new HashSet<>(survivors);
    for (NewObject it : newObjects) {
      it.predecessor()
          .filter(old -> survivors.contains(old.part()) && !old.unknown().isEmpty())
          .ifPresent(any -> doubts.add(it.path()));
      it.predecessor()
          .map(Stored::part)
          .filter(old -> old.json.equals(it.part().json))
          .ifPresent(staying::add);
    }
    Map<Class<?>, List<NewObject>> byClass =
        newObjects.stream().collect(Collectors.groupingBy(it -> it.part().kind()));
    present
        .top
        .withAllInside()
        .filter(it -> it.json.isObject() && !staying.contains(it) && byClass.containsKey(it.kind()))
        .map(it -> new Stored(it, present.viewsOf(it)))
        .collect(Collectors.groupingBy(it -> it.part().kind()))
        .forEach((kind, vanished) -> {
          checkSuccessors(byClass.get(kind), vanished);
          checkStrangers(byClass.get(kind), vanished);
        });
  }

  /** Returns the paths of the doubted objects. */
  List<String> doubts() {
    return List.copyOf(doubts);
  }

  /** Returns whether another object resembles a new one more than its predecessor does. */
  boolean isMisplaced(Part part) {
    return misplaced.contains(part);
  }

  private void checkSuccessors(List<NewObject> newObjects, List<Stored> vanished) {
    Lookalikes<Map<String, JsonNode>> rivals = new Lookalikes<>();
    vanished.forEach(it -> rivals.add(it.part().json, it.unknown()));
    for (NewObject it : newObjects) {
      if (it.predecessor().isPresent()) {
        JsonNode json = it.part().json;
        Map<String, JsonNode> own = it.predecessor().get().unknown();
        int shared = Lookalikes.countShared(json, it.predecessor().get().part().json);
        if (rivals.find(json, shared, other -> !other.equals(own)).findAny().isPresent()) {
          doubts.add(it.path());
          if (rivals.find(json, shared + 1, other -> !other.equals(own)).findAny().isPresent()) {
            misplaced.add(it.part());
          }
        }
      }
    }
  }

  private void checkStrangers(List<NewObject> newObjects, List<Stored> vanished) {
    Map<Part, Part> successors = new HashMap<>();
    newObjects.forEach(
        it -> it.predecessor().ifPresent(old -> successors.put(old.part(), it.part())));
    Lookalikes<String> strangers = new Lookalikes<>();
    Set<String> open = new HashSet<>();
    for (NewObject it : newObjects) {
      if (it.predecessor().isEmpty()) {
        strangers.add(it.part().json, it.path());
        open.add(it.path());
      }
    }
    for (Stored old : vanished) {
      if (!open.isEmpty() && !old.unknown().isEmpty()) {
        Part successor = successors.get(old.part());
        int needed =
            successor == null
                ? 0
                : Math.max(1, Lookalikes.countShared(old.part().json, successor.json));
        strangers
            .find(old.part().json, needed, open::contains)
            .toList()
            .forEach(path -> {
              open.remove(path);
              doubts.add(path);
            });
      }
    }
  }
}
