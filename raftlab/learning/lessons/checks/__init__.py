"""The safety rules that hold after every call into a class.

Each rule compares what one server does with what it has been told. So it finds a mistake before any damage is done,
and it holds whatever the scenario expects, and however the class is designed.
"""
