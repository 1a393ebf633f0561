"""The lessons. Each public function is a scenario, and its docstring gives the paper's rule and a hint."""
