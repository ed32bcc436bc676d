package dev.mesh.persistence.replicated;

import dev.mesh.persistence.Slices;
import dev.mesh.persistence.machine.journal.EventTag;
import dev.mesh.persistence.machine.journal.JournalQuery;

/** The events or durable states that a query in commit order asks for. */
sealed interface Selection {
  int minSlice();

  int maxSlice();

  /** Returns the query for the page that follows a commit number. */
  JournalQuery toQuery(long after, int maxBytes);

  /** An entity type within a range of slices. */
  record BySlices(String entityType, int minSlice, int maxSlice) implements Selection {
    public BySlices {
      if (minSlice < 0 || minSlice > maxSlice || maxSlice >= Slices.COUNT) {
        throw new IllegalArgumentException(
            "slices %d to %d are not a range within 0 to %d"
                .formatted(minSlice, maxSlice, Slices.COUNT - 1));
      }
    }

    @Override
    public JournalQuery toQuery(long after, int maxBytes) {
      return new JournalQuery.Slices(entityType, minSlice, maxSlice, after, maxBytes);
    }
  }

  /** A tag, in all slices. */
  record ByTag(String tag) implements Selection {
    public ByTag {
      EventTag.checkedLength(tag);
    }

    @Override
    public int minSlice() {
      return 0;
    }

    @Override
    public int maxSlice() {
      return Slices.COUNT - 1;
    }

    @Override
    public JournalQuery toQuery(long after, int maxBytes) {
      return new JournalQuery.Tagged(tag, after, maxBytes);
    }
  }
}
