package dev.mesh.client.operator;

import java.util.List;

/**
 * The progress of a mesh towards a final backup.
 *
 * @param stage {@link #OPEN}, draining or {@link #SEALED}
 * @param since a number that changes with the stage, and never comes back; 0 while the mesh is open
 * @param unfinished the ids of up to {@link #MAX_UNFINISHED} tasks that workers hold; none while
 *     the mesh is open
 */
public record SealState(String stage, long since, List<String> unfinished, String message) {
  public static final String OPEN = "open";
  public static final String SEALED = "sealed";
  public static final int MAX_UNFINISHED = 500;
}
