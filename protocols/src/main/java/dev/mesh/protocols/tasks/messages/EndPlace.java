package dev.mesh.protocols.tasks.messages;

/**
 * The place after which a {@link ListCall.ListEnds} goes on.
 *
 * @param kind the kind, in the archive
 * @param number the page; or the time of the end, in the archive
 * @param id the task, in the archive and among the failed tasks
 */
public record EndPlace(Stage stage, String kind, long number, String id) {

  public static final EndPlace FIRST = startOf(Stage.PAGES);

  /** The homes of ended tasks, in the order of the list. That order is part of the binary form. */
  public enum Stage {
    PAGES,
    ARCHIVE,
    FAILED
  }

  public static EndPlace startOf(Stage stage) {
    return new EndPlace(stage, "", 0, "");
  }
}
