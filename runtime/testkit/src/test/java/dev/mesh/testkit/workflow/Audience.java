package dev.mesh.testkit.workflow;

import static dev.mesh.testkit.workflow.Oracle.require;

import dev.mesh.json.JsonValues;
import dev.mesh.protocols.tasks.data.StreamEvent;
import dev.mesh.protocols.tasks.ledger.TaskRecord;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.ContentCall;
import dev.mesh.protocols.tasks.messages.ListCall;
import dev.mesh.task.TaskSearch;
import dev.mesh.task.Tasks;
import dev.mesh.task.TasksException;
import dev.mesh.task.ledger.ListCursor;
import dev.mesh.task.steps.Vote;
import dev.mesh.testkit.workflow.Op.Verb;
import dev.mesh.testkit.workflow.Story.Entered;
import dev.mesh.testkit.workflow.Story.Listed;
import dev.mesh.testkit.workflow.Story.Run;
import dev.mesh.testkit.workflow.Story.Screen;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The readers, callers, voters and lists of a {@link Play}. They write what they get into its
 * story.
 */
final class Audience {
  /** A reader with its own rule for resets. */
  private static final class Reader {
    final List<StreamEvent> chunks = new ArrayList<>();
    long last;
  }

  private final Play play;
  private final Story story;
  private final Map<String, Reader> readers = new TreeMap<>();

  /** The questions of the open votes, by task. */
  private final Map<String, String> votes = new TreeMap<>();

  Audience(Play play) {
    this.play = play;
    this.story = play.story;
  }

  /** Reads on in a task's stream, and reads all of it as a reader who comes late. */
  void read(String id, String stream) {
    read(id, stream, readers.computeIfAbsent(stream, any -> new Reader()));
    read(id, stream, new Reader());
  }

  private void read(String id, String stream, Reader reader) {
    if (play.call(number -> new ContentCall.ReadStream(number, id, reader.last, 0))
        instanceof Answer.Streamed page) {
      require(!page.hasGap(), "a short stream has a gap", id);
      for (StreamEvent event : page.events()) {
        if (event.resetsFrom() == 0) {
          reader.chunks.add(event);
        } else {
          reader.chunks.removeIf(
              it -> it.step().equals(event.step()) && it.number() >= event.resetsFrom());
        }
      }
      reader.last = page.last();
      Map<String, List<String>> texts = new TreeMap<>();
      reader.chunks.forEach(it ->
          texts
              .computeIfAbsent(Op.drawnIdOf(it.step()), any -> new ArrayList<>())
              .add(it.data().asUtf8()));
      story.screens.add(new Screen(stream, texts, play.now()));
    }
  }

  /** Returns the replies that the senders of all signals get now, by the signal's value. */
  Map<String, String> replies(String id) {
    Map<String, String> replies = new TreeMap<>();
    for (Story.Signal it : story.signals) {
      if (play.call(number -> new ContentCall.GetReply(number, id, it.name(), it.value(), 0))
          instanceof Answer.Value reply) {
        replies.put(it.value(), reply.bytes().asUtf8().replace("\"", ""));
      }
    }
    return replies;
  }

  /** Looks for a run's task under each tag that any handler has set. */
  void list(Run run) {
    ListCall.Filter all = ListCursor.filter(TaskSearch.all().newestFirst(), Tasks.MAX_LIST);
    Set<String> found = new TreeSet<>();
    story.runs.stream()
        .flatMap(it -> it.all(Entered.class))
        .map(Entered::op)
        .filter(it -> it.op() == Verb.TAG)
        .distinct()
        .forEach(tag -> {
          Answer list =
              play.call(number ->
                  new ListCall.FindTasks(number, all, Map.of(tag.name(), tag.id()), false));
          if (((Answer.Listed) list)
              .tasks().stream().anyMatch(it -> it.record().id().equals(run.id()))) {
            found.add(tag.name() + "=" + tag.id());
          }
        });
    run.listings.add(new Listed(found, play.now()));
  }

  /** Notes that the task of a vote waits, or has closed it. */
  void followVote(TaskRecord task, boolean isClosed) {
    String question = JsonValues.read(task.content().payload(), Vote.Payload.class).question();
    if (isClosed) {
      votes.remove(task.id());
      story.closedVotes.put(question, play.now());
    } else {
      votes.put(task.id(), question);
    }
  }

  void vote(WorkflowKit kit, SplittableRandom random) {
    new TreeMap<>(votes)
        .forEach((id, question) -> {
          for (int left = random.nextInt(6); left > 0; left--) {
            Story.Ballot ballot =
                new Story.Ballot(
                    question, Interpreter.VOTERS.get(random.nextInt(3)), random.nextBoolean());
            try {
              kit.vote(id, ballot.voter(), ballot.approves());
              story.ballots.add(ballot);
            } catch (TasksException lateOrChanged) {
              // The voter knows that this ballot does not count.
            }
          }
        });
  }
}
