package dev.mesh.multijvm.judge.programs;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A node of a program, with the way to its root. A <b>frame</b> is the part of a program that one
 * history covers: the body of the root, of a child, or of {@code continueAsNew}.
 */
public final class Node {
  private final ObjectNode json;
  private final Call call;
  private final Node parent;
  private final Block block;

  Node(JsonNode json, Node parent, Block block) {
    this.json = (ObjectNode) json;
    this.call = Call.valueOf(json.path("call").asText("program").toUpperCase(Locale.ROOT));
    this.parent = parent;
    this.block = block;
  }

  public static Node root(JsonNode json) {
    return new Node(json, null, null);
  }

  public ObjectNode json() {
    return json;
  }

  public Call call() {
    return call;
  }

  public boolean is(Call... calls) {
    return Arrays.asList(calls).contains(call);
  }

  /** Returns a name that no other node of the program has. */
  public String name() {
    return json.path("name").asText("n0");
  }

  public boolean has(Word word) {
    return json.has(word.word());
  }

  public boolean hasBug(Bug bug) {
    return text(Option.BUG).equals(bug.word());
  }

  public boolean isJob() {
    return text(Option.POLICY).endsWith("job");
  }

  /** Tells whether this node sends the partner a request of its own. */
  public boolean isWork() {
    return is(Call.STEP) || has(Option.BARE) || isJob();
  }

  public String text(Option option) {
    return json.path(option.word()).asText();
  }

  public int number(Option option, int usual) {
    return json.path(option.word()).asInt(usual);
  }

  public List<Event> events(Option point) {
    return Json.texts(json.path(point.word())).stream()
        .map(it -> Event.valueOf(it.toUpperCase(Locale.ROOT)))
        .toList();
  }

  public List<Node> nodes(Block inner) {
    List<Node> nodes = new ArrayList<>();
    json.path(inner.word()).forEach(it -> nodes.add(new Node(it, this, inner)));
    return nodes;
  }

  /** Returns this node and all nodes inside it. */
  public List<Node> tree() {
    List<Node> tree = new ArrayList<>(List.of(this));
    Block.of(call).forEach(inner -> nodes(inner).forEach(it -> tree.addAll(it.tree())));
    return tree;
  }

  /** Returns the calls, options, blocks, events and textual values of the tree. */
  public Set<String> words() {
    return new HashSet<>(List.of(json.toString().split("\\W+", -1)));
  }

  public Node parent() {
    return Objects.requireNonNull(parent);
  }

  Node program() {
    return parent == null ? this : parent.program();
  }

  public boolean isDirectlyIn(Block outer) {
    return block == outer;
  }

  /** Returns this node and those around it in its frame, from the inside out. */
  public List<Node> path() {
    List<Node> path = new ArrayList<>();
    for (Node it = this; it.parent != null; it = it.parent) {
      path.add(it);
      if (it.block == Block.BODY && it.parent.is(Call.CHILD, Call.CONTINUE_AS_NEW)) {
        break;
      }
    }
    return path;
  }

  /** Returns the node whose body is this node's frame. */
  Node frame() {
    List<Node> path = path();
    return path.isEmpty() ? this : path.get(path.size() - 1).parent;
  }

  /** Returns the root or the child whose task runs this node. */
  Node task() {
    Node frame = frame();
    return frame.is(Call.CONTINUE_AS_NEW) ? frame.task() : frame;
  }

  /** Returns the end of the key of the task that runs this node's body. Each depth has one key. */
  public String keyOfBody() {
    return parent == null ? "k" : frame().keyOfBody() + (is(Call.CHILD) ? "k" : "");
  }

  /** Returns the places around this node in its frame, from the inside out. */
  public List<Place> places() {
    List<Place> places = new ArrayList<>();
    path().forEach(it -> it.ownPlace().ifPresent(places::add));
    return places;
  }

  public boolean isIn(Place... places) {
    return !Collections.disjoint(places(), List.of(places));
  }

  Optional<Place> ownPlace() {
    return Optional.ofNullable(
        switch (block) {
          case WITH -> Place.LISTENER;
          case CATCH -> Place.CATCH;
          case FINALLY -> Place.FINALLY;
          case UNDO -> Place.UNDO;
          case MEANWHILE -> null;
          case BODY, BESIDE, OF ->
              switch (parent.call) {
                case PROGRAM -> Place.MAIN;
                case CHILD -> Place.CHILD;
                case CONTINUE_AS_NEW -> Place.CONTINUED;
                case UNCANCELLABLE -> Place.UNCANCELLABLE;
                case FIRST -> Place.RACE;
                case BRANCHES -> Place.BRANCH;
                case LOOP -> parent.has(Option.PARALLEL) ? Place.BRANCH : Place.LOOP;
                default -> null;
              };
        });
  }

  /** Returns the JSON with one line for each node. */
  @Override
  public String toString() {
    ObjectNode own = json.deepCopy();
    List<String> fields = new ArrayList<>();
    for (Block inner : Block.of(call)) {
      if (own.remove(inner.word()) != null) {
        String lines = nodes(inner).stream().map(it -> "\n" + it).collect(Collectors.joining(","));
        fields.add("\"%s\":[%s]".formatted(inner.word(), lines.replace("\n", "\n  ")));
      }
    }
    if (!own.isEmpty()) {
      fields.add(0, own.toString().replaceAll("^.|.$", ""));
    }
    return "{" + String.join(",", fields) + "}";
  }
}
