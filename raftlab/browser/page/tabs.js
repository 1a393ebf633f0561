// The page's tabs. The URL records the open one, so that reloading and the back button return to it.

const MOVES = { ArrowLeft: -1, ArrowRight: 1 };

export class Tabs {
  /** @param {HTMLElement[]} buttons @param {(name: string) => void} onChoice Called when the visitor chooses a part */
  constructor(buttons, onChoice) {
    this.buttons = buttons;
    this.onChoice = onChoice;
    for (const [number, button] of buttons.entries()) {
      button.addEventListener("click", () => this.#choose(button));
      button.addEventListener("keydown", ({ key }) => {
        if (key in MOVES) this.#choose(buttons.at((number + MOVES[key]) % buttons.length));
      });
    }
  }

  #choose(button) {
    button.focus();
    if (button.dataset.tab !== this.open) this.onChoice(button.dataset.tab);
  }

  /** Mark a tab as open. */
  show(name) {
    this.open = name;
    for (const button of this.buttons) {
      const isOpen = button.dataset.tab === name;
      button.setAttribute("aria-selected", String(isOpen));
      button.tabIndex = isOpen ? 0 : -1; // the arrow keys lead to the others
    }
  }
}
