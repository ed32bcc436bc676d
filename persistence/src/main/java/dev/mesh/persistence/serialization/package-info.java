/**
 * Turns messages and events into bytes. Two interfaces mark two kinds of records:
 *
 * <ul>
 *   <li>{@link dev.mesh.persistence.serialization.WireMessage}: messages between peers. {@link
 *       dev.mesh.persistence.serialization.MeshSerializer} writes them as CBOR in an envelope with
 *       format version and mesh id.
 *   <li>{@link dev.mesh.persistence.serialization.CborEvent}: persisted events and snapshots,
 *       written by Pekko's own {@code jackson-cbor}.
 * </ul>
 *
 * <p>Begin with {@code MeshSerializer}. {@link
 * dev.mesh.persistence.serialization.MeshJacksonModule} tells Jackson how to read and write ids and
 * bytes. If a field's declared type is a sealed interface, that interface needs Jackson's
 * {@code @JsonTypeInfo(use = NAME)} and {@code @JsonSubTypes}.
 *
 * <p><b>Changing a record.</b> A component may be added: when it is missing, Jackson reads {@code
 * null}, 0 or an empty {@code Optional}, and Jackson skips components that it does not know. To
 * rename or remove a component of a persisted record, or to move its class, write a {@code
 * org.apache.pekko.serialization.jackson.JacksonMigration} and name it under {@code
 * pekko.serialization.jackson.migrations}. Messages have no migrations: for any change other than
 * adding a component, define a new record.
 */
@API(status = API.Status.INTERNAL)
package dev.mesh.persistence.serialization;

import org.apiguardian.api.API;
