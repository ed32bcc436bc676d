/**
 * Replays the histories in {@code runtime/conformance/recordings}, which the Java workers of the
 * releases have written. Begin with {@code RecordingsTest}.
 */
package dev.mesh.recorded;
