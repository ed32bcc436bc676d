/** The news that a worker has for a run while that run works. Only an exact run follows them. */
export class Orders {
  /** Whether the mesh has said that the history has `cancel:`. */
  isCancelled = false;
  /** Whether the worker stops, so that the run begins no more steps. */
  isHandingOver = false;
  /** The run sets this. */
  onCancel: (() => void) | undefined;

  noteCancel(): void {
    if (this.isCancelled) return;
    this.isCancelled = true;
    this.onCancel?.();
  }
}
