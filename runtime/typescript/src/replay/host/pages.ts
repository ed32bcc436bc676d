/** An entry of a history. */
export interface WireEntry {
  readonly name: string;
  readonly value?: string;
  readonly valueBase64?: string;
}

export interface HistoryPage {
  readonly steps?: readonly WireEntry[];
  readonly moreSteps?: boolean;
}
