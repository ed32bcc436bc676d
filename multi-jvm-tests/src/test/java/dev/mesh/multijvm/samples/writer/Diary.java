package dev.mesh.multijvm.samples.writer;

import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.Props;
import org.apache.pekko.persistence.AbstractPersistentActor;
import org.apache.pekko.persistence.SaveSnapshotSuccess;
import org.apache.pekko.persistence.SnapshotOffer;

/**
 * A persistent actor whose events are texts. It answers each message with its state, in which the
 * part from a snapshot stands in brackets.
 */
abstract class Diary extends AbstractPersistentActor {
  static final String READ = "";
  static final String SNAPSHOT = "snapshot";

  private String text = "";
  private ActorRef awaitsSnapshot = ActorRef.noSender();

  /**
   * Returns the props of a diary. Pekko asks for the plugins before a constructor can set a field.
   *
   * @param plugins {@code replicated} or {@code local}
   */
  static Props props(String plugins, String id) {
    return Props.create(
        Diary.class,
        () ->
            new Diary() {
              @Override
              public String persistenceId() {
                return id;
              }

              @Override
              public String journalPluginId() {
                return "mesh.persistence." + plugins + ".journal";
              }

              @Override
              public String snapshotPluginId() {
                return "mesh.persistence." + plugins + ".snapshot-store";
              }
            });
  }

  @Override
  public Receive createReceiveRecover() {
    return receiveBuilder()
        .match(SnapshotOffer.class, offer -> text = "[" + offer.snapshot() + "]")
        .match(String.class, event -> text += event + ";")
        .build();
  }

  @Override
  public Receive createReceive() {
    return receiveBuilder()
        .matchEquals(READ, read -> getSender().tell(text, getSelf()))
        .matchEquals(SNAPSHOT, snapshot -> beginSnapshot())
        .match(String.class, event -> persist(event, this::onPersisted))
        .match(SaveSnapshotSuccess.class, saved -> awaitsSnapshot.tell(text, getSelf()))
        .build();
  }

  private void beginSnapshot() {
    awaitsSnapshot = getSender();
    saveSnapshot(text);
    text = "[" + text + "]";
  }

  private void onPersisted(String event) {
    text += event + ";";
    getSender().tell(text, getSelf());
  }
}
