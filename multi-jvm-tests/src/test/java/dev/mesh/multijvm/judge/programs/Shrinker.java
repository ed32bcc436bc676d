package dev.mesh.multijvm.judge.programs;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/** Cuts nodes, options and events out of a program for as long as the program still fails. */
public final class Shrinker {
  private Shrinker() {}

  public static Node shrink(Node program, Predicate<Node> fails) {
    Node best = program;
    List<JsonNode> cuts = cutsOf(best.json());
    for (int next = 0, misses = 0; misses < cuts.size(); ) {
      Node smaller = Node.root(cuts.get(next % cuts.size()));
      if (Grammar.isLegal(smaller) && fails.test(smaller)) {
        best = smaller;
        next %= cuts.size();
        cuts = cutsOf(best.json());
        misses = 0;
      } else {
        next++;
        misses++;
      }
    }
    return best;
  }

  /** Returns each value that one cut makes of this one, the large cuts first. */
  private static List<JsonNode> cutsOf(JsonNode value) {
    List<JsonNode> cuts = new ArrayList<>();
    if (value instanceof ArrayNode list) {
      for (int i = 0; i < list.size(); i++) {
        cuts.add(replace(list, i, List.of()));
        for (Block block : Block.values()) {
          if (list.get(i).has(block.word())) {
            cuts.add(replace(list, i, list.get(i).get(block.word())));
          }
        }
      }
      for (int i = 0; i < list.size(); i++) {
        for (JsonNode cut : cutsOf(list.get(i))) {
          cuts.add(replace(list, i, List.of(cut)));
        }
      }
    } else if (value instanceof ObjectNode node) {
      for (Map.Entry<String, JsonNode> field : node.properties()) {
        if (!Set.of("call", "name").contains(field.getKey())) {
          cuts.add(node.deepCopy().without(field.getKey()));
          cutsOf(field.getValue()).forEach(it -> cuts.add(node.deepCopy().set(field.getKey(), it)));
        }
      }
    } else if (value.asInt() > 1) {
      cuts.add(Json.MAPPER.valueToTree(value.asInt() / 2));
      cuts.add(Json.MAPPER.valueToTree(value.asInt() - 1));
    }
    return cuts;
  }

  private static ArrayNode replace(ArrayNode list, int index, Iterable<JsonNode> parts) {
    ArrayNode copy = list.arrayNode();
    for (int i = 0; i < list.size(); i++) {
      (i == index ? parts : List.of(list.get(i))).forEach(copy::add);
    }
    return copy;
  }
}
