// Playback: plays the run, and steps from event to event.

const STEP_S = 0.05; // how far a step to the next event simulates at once …
const SEARCH_S = 5; // … and at most
const SAME_S = 0.002; // times closer than this to the end count as the present

export class Player {
  #actions = 0; // actions that Python has not performed yet
  #asked = 0; // the time up to which Python is simulating
  #ahead = 0; // how far the simulation runs ahead of live playback
  #present = 0; // the latest moment that the visitor has reached, or that the run came with

  /**
   * @param {import("./simulation.js").Simulation} simulation
   * @param {(until: number) => Promise} advance Simulates up to a time, and reports a failure of the visitor's class
   * @param {() => boolean} mayContinue Whether time may advance
   */
  constructor(simulation, advance, mayContinue) {
    this.simulation = simulation;
    this.advance = advance;
    this.mayContinue = () => simulation.isLive && !simulation.recording.violation && mayContinue();
    this.time = 0;
    this.isPlaying = false;
  }

  get end() {
    return this.simulation.recording.end;
  }

  /** Whether the visitor is looking at an earlier moment. */
  get isInPast() {
    return this.#present - this.time > SAME_S;
  }

  /** Show a new run at this time. */
  begin(time) {
    this.time = time;
    this.#present = this.end;
  }

  /** Pause playback while an action is performed. @param {(time: number) => Promise} act */
  async hold(act) {
    // To act in the past, Python has to simulate the whole run again.
    const isAtEnd = this.end - this.time <= (this.isPlaying ? this.#ahead : 0) + SAME_S;
    const now = isAtEnd ? Math.max(this.end, this.#asked) : this.time;
    this.#actions += 1;
    await act(now).finally(() => (this.#actions -= 1));
    this.time = Math.min(Math.max(this.time, now), this.end);
    this.#present = this.time;
  }

  /** Advance playback, unless it is paused. */
  pass(seconds) {
    this.#present = Math.max(this.#present, this.time);
    if (!this.isPlaying || this.#actions) return;
    const next = this.time + seconds;
    if (next > this.end && this.mayContinue() && !this.simulation.calls) {
      this.#asked = next + seconds;
      this.#ahead = 2 * seconds;
      const done = () => (this.#asked = 0); // also after an infinite loop, which has already been reported
      this.advance(this.#asked).then(done, done);
    }
    const stop = this.simulation.recording.experimentEnd;
    if (this.time < stop && next >= stop) this.goTo(stop);
    else this.time = Math.min(next, this.end);
    if (this.time >= this.end && this.simulation.isLive && !this.mayContinue()) this.isPlaying = false;
  }

  goTo(time) {
    this.isPlaying = false;
    this.time = this.end - time < SAME_S ? this.end : time; // the slider has rounded it
  }

  async step(direction) {
    this.isPlaying = false;
    const { recording } = this.simulation;
    let found = recording.neighbor(this.time, direction);
    const limit = this.end + SEARCH_S;
    while (found === null && direction > 0 && this.mayContinue() && this.end < limit) {
      const { isOutdated } = await this.advance(this.end + STEP_S);
      if (isOutdated) return;
      found = recording.neighbor(this.time, 1);
    }
    this.time = found ?? (direction < 0 ? 0 : this.end);
  }
}
