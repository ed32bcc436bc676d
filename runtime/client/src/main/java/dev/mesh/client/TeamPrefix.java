package dev.mesh.client;

import dev.mesh.task.Task;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apiguardian.api.API;

/**
 * The beginning of the names of a team, which the team's token shows.
 *
 * @param text like {@code billing.}; empty for a token without a team
 */
@API(status = API.Status.INTERNAL)
public record TeamPrefix(String text) {
  private static final Pattern TOKEN = Pattern.compile("mesh_([A-Za-z0-9]+)_\\p{XDigit}{64}");
  private static final Pattern RANDOM_ID =
      Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");

  public static TeamPrefix of(Optional<String> token) {
    Matcher parts = TOKEN.matcher(TextFile.strip(token.orElse("")));
    return new TeamPrefix(parts.matches() ? parts.group(1) + "." : "");
  }

  /**
   * Returns the id that the mesh gives to a new task: the team stands before a UUID. A stored task
   * keeps its id, which may be a bare UUID.
   */
  public String idOfNew(String id) {
    return !text.isEmpty() && RANDOM_ID.matcher(id).lookingAt() ? text + id : id;
  }

  /** Returns a new task with the id that the mesh gives to it. */
  public Task named(Task task) {
    String id = idOfNew(task.id());
    return id.equals(task.id()) ? task : task.id(id);
  }

  /** Returns the team's own namespace or swarm in place of the default one. */
  public String ownDefault(String name) {
    return name.equals("default") ? text + name : name;
  }
}
