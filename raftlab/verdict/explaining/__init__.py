"""Turn findings into sentences.

Start with `finding_text.py`. `usual_causes.py` lists the mistakes that break each rule.
"""
