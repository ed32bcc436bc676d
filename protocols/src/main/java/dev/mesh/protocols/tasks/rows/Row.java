package dev.mesh.protocols.tasks.rows;

import dev.mesh.protocols.Bytes;

/** A row that a scan has found. */
public record Row(Key key, Bytes value) {}
