"""The lessons: each public function is a scenario, whose docstring is the rule of the paper and a hint."""
